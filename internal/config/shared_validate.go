package config

import "context"

// LoadShared returns the configuration of a server whose only local file has the given text, and that has applied s. It
// neither reads files nor checks the host. The error is of type Problems.
func LoadShared(ctx context.Context, file, text string, s *Shared) (*Config, error) {
	local := &localFiles{files: []string{file}, texts: map[string]string{file: text}}
	c, err := newLoader().load(ctx, local, func(string) *Shared { return s }, nil)
	if err != nil {
		return nil, err
	}
	return c, nil
}
