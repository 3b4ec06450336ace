package command

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
)

// Build returns the request of a command. It ignores values that are not those of the command's parameters, so that no
// other command's flag gets into it. An error means that the values are malformed.
func (s *Spec) Build(given Values) (api.Change, error) {
	v := Values{}
	for i := range s.Params {
		name := s.Params[i].Name
		v[name] = given[name]
	}
	if s.Check != nil {
		if err := s.Check(v); err != nil {
			return nil, err
		}
	}
	switch r := s.Request.(type) {
	case *api.Request:
		return buildVerb(*r, v)
	case *api.MirrorChange:
		return buildMirrorChange(*r, v)
	case *api.VoterChange:
		return buildVoterChange(*r, v)
	case *api.FenceRequest:
		return &api.FenceRequest{Node: v.Get("node"), On: v.On("on"), Confirmed: v.On(Confirmed)}, nil
	case *api.SharedChange:
		return buildSharedChange(*r, v)
	}
	panic(fmt.Sprintf("%s has a request of the unknown type %T", s.Words, s.Request))
}

func buildVerb(r api.Request, v Values) (_ api.Change, err error) {
	r.Service = v.Get("service")
	r.Unit = v.Get("unit")
	r.Node = v.Get("node")
	r.Reason = v.Get("reason")
	r.StopRest = v.On("stop_rest")
	r.ForReboot = v.On("for_reboot")
	r.Member = v.On("member")
	r.OrBack = v.On("or_back")
	r.On = v.On("on")
	r.Pending = v.On("pending")
	r.Confirmed = v.On(Confirmed)
	if v.Has("until") {
		r.Until, err = time.Parse(time.RFC3339Nano, v.Get("until"))
	}
	return &r, err
}

func buildMirrorChange(c api.MirrorChange, v Values) (api.Change, error) {
	c.Service = v.Get("service")
	c.Node = v.Get("node")
	c.Make = v.Get("make")
	c.Keep = v.Get("keep")
	c.Overwrite = v.On("overwrite")
	c.Accepted = v.On(Confirmed)
	if v.On("stop") {
		c.Do = api.MirrorStopVerify
	}
	c.Replace = v.On("replace")
	c.Remove = v.On("remove")
	for name, seconds := range map[string]*int64{"every": &c.EverySeconds, "max-age": &c.MaxAgeSeconds} {
		if !v.Has(name) {
			continue
		}
		d, err := time.ParseDuration(v.Get(name))
		if err != nil || d < time.Second {
			return nil, fmt.Errorf("--%s must be a duration of at least 1s, such as 30s or 5m", name)
		}
		*seconds = int64(d / time.Second)
	}
	if v.Has("size") {
		size, err := api.ParseSize(v.Get("size"))
		if err != nil {
			return nil, fmt.Errorf("--size %w", err)
		}
		c.SizeBytes = size
	}
	return &c, nil
}

func buildVoterChange(c api.VoterChange, v Values) (api.Change, error) {
	c.Voters = v["voters"]
	c.Old = v.Get("old")
	c.New = v.Get("new")
	c.Confirmed = v.Get(Confirmed)
	if c.Recover {
		longest, err := time.ParseDuration(cmp.Or(v.Get("lease"), longestLease.String()))
		if err != nil {
			return nil, errors.New("the longest lease must be a duration with a unit, such as 10s")
		}
		c.LongestLeaseSeconds = longest.Seconds()
	}
	return &c, nil
}

// buildSharedChange leaves the files, and the servers that are down, to the caller.
func buildSharedChange(c api.SharedChange, v Values) (api.Change, error) {
	c.Prune = v.On("prune")
	c.Names = v["names"]
	if c.Do == api.SharedRename {
		c.Names = slices.Concat(c.Names, v["name"])
	}
	c.Revision = v.Get("revision")
	c.Node = v.Get("node")
	c.New = v.Get("new")
	c.Witness = v.On("witness")
	c.RouterID = v.Get("router-id")
	c.Links = v["links"]
	c.Addresses = v["addresses"]
	c.KeepDevices = v.On("keep-devices")
	c.Compromised = v.On("compromised")
	c.Finish = v.On("finish")
	for _, replica := range v["replicas"] {
		service, device, _ := strings.Cut(replica, "=")
		if service == "" || device == "" || c.Replicas[service] != "" {
			return nil, fmt.Errorf("replica %q: want SERVICE=DEVICE, once for each service", replica)
		}
		if c.Replicas == nil {
			c.Replicas = map[string]string{}
		}
		c.Replicas[service] = device
	}
	return &c, nil
}
