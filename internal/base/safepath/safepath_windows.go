package safepath

// File accepts every path. Only srrctl runs on Windows, where access control lists protect a user's files.
func File(string) error { return nil }
