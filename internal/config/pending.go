package config

import (
	"context"
	"errors"

	"srr/internal/base/routerid"
)

func (c *Config) WithShared(ctx context.Context, s *Shared, origins map[string]Position, p Prober) (*Config, error) {
	return nil, errors.ErrUnsupported
}

func Split(file, text string) (docs map[string]string, origins map[string]Position, err error) {
	return nil, nil, errors.ErrUnsupported
}

func (c *Config) LocalDocuments(names ...string) (map[string]string, error) {
	return nil, errors.ErrUnsupported
}

func JoinFile(c *Config, self Member, routerID routerid.ID, s *Shared) string { return "" }
