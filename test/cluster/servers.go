package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// servers returns a list of folders for the PATH: Prometheus 2 and VictoriaMetrics of this Debian,
// and Prometheus 3 and the newest VictoriaMetrics of Debian's unstable suite. That suite may come to
// need newer libraries than this machine has. It is then left out, with a message.
func (b toolbox) servers(ctx context.Context) (string, error) {
	first, err := b.prometheus(ctx)
	if err != nil {
		return "", err
	}
	second, err := b.unpack(ctx, "victoria-debian", "", "victoria-metrics")
	if err != nil {
		return "", err
	}
	dirs := []string{first, second}
	if newest, err := b.unpack(ctx, "debian-unstable", "sid", "prometheus", "victoria-metrics"); err != nil {
		fmt.Fprintln(os.Stderr, "Prometheus 3 and the newest VictoriaMetrics are NOT tested:", err)
	} else {
		dirs = append(dirs, newest)
	}
	return strings.Join(dirs, string(os.PathListSeparator)), nil
}

// nginx returns a folder for the PATH with the nginx of this Debian.
func (b toolbox) nginx(ctx context.Context) (string, error) {
	dir := filepath.Join(b.dir, "nginx-debian")
	programs := filepath.Join(dir, "usr", "sbin")
	if _, err := os.Stat(dir); err == nil {
		return programs, nil
	}
	return programs, b.aside(func(tmp string) error {
		root, err := extractDebian(ctx, tmp, "", "nginx")
		if err != nil {
			return err
		}
		return os.Rename(root, dir)
	})
}

// unpack keeps packages of Debian in the cache, and returns the folder of their programs.
func (b toolbox) unpack(ctx context.Context, name, suite string, packages ...string) (string, error) {
	dir := filepath.Join(b.dir, name)
	programs := filepath.Join(dir, "usr", "bin")
	if _, err := os.Stat(dir); err == nil {
		return programs, nil
	}
	return programs, b.aside(func(tmp string) error {
		root, err := extractDebian(ctx, tmp, suite, packages...)
		if err != nil {
			return err
		}
		for _, p := range packages {
			if err := run(ctx, command{}, filepath.Join(root, "usr", "bin", p), "--version"); err != nil {
				return err
			}
		}
		return os.Rename(root, dir)
	})
}
