package web

import "srr/internal/api"

// verbText is the console's description of a verb.
type verbText struct {
	Title string // of the button
	Does  string // its effect
	Risky bool   // it may disrupt clients
}

var verbTexts = map[api.Verb]verbText{
	api.Activate:       {"Activate", "This node becomes a candidate to run the service.", false},
	api.Deactivate:     {"Deactivate", "This node is no longer a candidate: the service is stopped if it runs here, and moves to another eligible node.", true},
	api.Enable:         {"Enable", "The service may be activated again on this node.", false},
	api.Disable:        {"Disable", "The service is disabled on this node, also across restarts: it is stopped if it runs here, and moves to another eligible node.", true},
	api.Start:          {"Start here", "The service moves to this node. If it was stopped, it starts on the node that ranks first.", true},
	api.Move:           {"Move", "The service moves to the node that you choose. Unless overlap is allowed, clients see a short interruption.", true},
	api.Unmove:         {"Undo move", "The move is undone: preferences decide the placement again, so the service may move.", true},
	api.Stop:           {"Stop", "The service is stopped on every node and stays stopped, across restarts and network partitions, until an operator runs it again.", true},
	api.Run:            {"Run", "The service starts again on the node that ranks first; an anycast service on every node.", false},
	api.Restart:        {"Restart", "The service is restarted in place. Its address stays announced, unless it is an anycast address.", true},
	api.Reload:         {"Reload", "The service reloads its configuration.", false},
	api.CheckNow:       {"Check", "The health check runs now.", false},
	api.Clear:          {"Clear", "The failure, hold-off time and restart count of the service on this node are reset.", false},
	api.ConfirmStopped: {"Confirm stopped", "You confirm that the service is not running on that node. Another node may start it at once.", true},
	api.Forget:         {"Forget", "This node no longer expects the retired node. Other nodes expect it until it is forgotten there, too.", true},
	api.Drain:          {"Drain", "All services move to other nodes. This node runs a service only if no other node can.", true},
	api.Undrain:        {"Undrain", "The node is a candidate again. Services fail back only if they prefer this node.", false},
	api.Maintenance:    {"Maintenance", "In maintenance, srrd does not start, stop or restart any service on this node, even after a failure.", true},
	api.ReloadConfig:   {"Reload configuration", "The configuration files of this node are reloaded. The new configuration is applied completely or not at all.", false},
	api.Detach:         {"Detach", "srrd on this node exits. Its services keep running, and the next srrd adopts them.", true},
	api.Shutdown:       {"Shut down", "The node moves its services to other nodes and deactivates them, then srrd exits. srrd is not restarted automatically.", true},
}
