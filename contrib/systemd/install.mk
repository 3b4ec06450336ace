# Installs and removes the files of the deb, which contrib/packages/files.sh lists (docs/install.md):
#
#	make build && sudo make install
#	make install DESTDIR=/tmp/package
#
# It neither enables nor starts anything. The script reads DESTDIR, PREFIX and the other directories from the
# environment, where make puts the variables of its command line.

GO ?= go
BUILD ?= build

## Installation
.PHONY: install install-files uninstall

# Only the owner of the source tree builds. sudo usually has no Go in its PATH, git refuses the repository of another
# user, and root would leave files that the owner cannot replace.
install: ## install the files of the deb; takes DESTDIR and PREFIX
	@if [ -O . ] && [ -z "$$(contrib/packages/go-problem.sh $(GO))" ]; then $(MAKE) --no-print-directory build; \
	else contrib/packages/check-built.sh $(BUILD); fi
	contrib/packages/files.sh install
	@echo "installed; next: srrd init, srrd check-config, systemctl daemon-reload, systemctl enable --now srrd"

# Installs the programs as they are.
install-files:
	contrib/packages/files.sh install

uninstall: ## remove them, but keep configuration and state
	contrib/packages/files.sh uninstall
