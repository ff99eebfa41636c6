EXTRA_DIST += %D%/abi %D%/additions.awk %D%/check-layers %D%/check-release %D%/code-structure.awk %D%/fuzz %D%/setup \
	%D%/make-pictures %D%/make-wheel %D%/includes.awk %D%/portable-headers %D%/arm64-sysroot %D%/check-systems \
	%D%/checks.mk %D%/run-suite %D%/select-suites %D%/summary %D%/lint %D%/changed-files %D%/c-code.awk \
	%D%/nested-conditionals.awk %D%/statements.awk %D%/type-names.awk %D%/choose-python src/layers src/layer-exceptions \
	%D%/part-sizes .ci/run .clang-tidy tests/.clang-tidy .shellcheckrc
EXTRA_DIST += %D%/lint-exempt .eslintrc.json .flake8

# File names are unique, so one set of flags serves all files.
lint_folders = apps/p2popt-lab tests/contract tests/fuzz tests/golden tests/unit tests/unit/method tests/unit/node \
	tests/unit/transport
lint_flags = $(DEFS) -I. $(AM_CPPFLAGS) $(tool_cppflags) $(lint_folders:%=-I$(top_srcdir)/%) \
	-DFUZZ_CORPUS=\"\" $(AM_CFLAGS) $(tool_cflags) $(CHECK_CFLAGS) $(MICROHTTPD_CFLAGS) -Wno-error
.PHONY: lint
lint:
	@$(top_srcdir)/tools/lint '$(TIDY)' $(lint_flags)

# The report of `make coverage` has its own build, in the folder coverage.
EXTRA_DIST += %D%/coverage %D%/coverage.awk
.PHONY: coverage
coverage:
	+MAKE='$(MAKE)' $(srcdir)/%D%/coverage coverage CC='$(CC)' PYTHON='$(PYTHON)'
distclean-local:
	rm -rf coverage
