# The checks of tools/setup, as jobs of one make in build/. They share -j, so no processor waits for the end of a check.
# tools/setup has configured their folders, and has built the programs in the folder gcc.
# NAME.out is the output of a check, and NAME.result has its numbers of passed and failed tests, and its seconds.
.PHONY: quick long valgrind abi bench claims frameworks launchers lint clang untrusted sanitize small arm64 systems wheels

begin = @echo "== $@: testing" && date +%s >$@.clock
seconds = $$(($$(date +%s) - $$(cat $@.clock)))

# suites FOLDER ARGUMENTS-OF-MAKE: shows the line of each suite when the suite ends, and adds up these lines.
# A make that fails or runs no test counts as a failure.
define suites
	$(begin)
	+@{ $(MAKE) -C $(1) $(2) 2>&1; echo $$? >$@.status; } | tee $@.out | sed -unE 's/^(ok|FAIL|ERROR|XPASS|#:)/$@: &/p'
	@awk -v seconds=$(seconds) -v status="$$(cat $@.status)" '/^(ok|FAIL) +[^ ]+ +[0-9]+ s +[0-9]+ tests/ { \
			gsub(/,/, ""); for (k = 5; k < NF; k += 2) n[$$(k + 1)] += $$k } \
		END { printf "%d passed, %d failed, %d skipped, %d s\n", n["tests"] - n["failed"], \
			n["failed"] ? n["failed"] : status || !n["tests"], n["skipped"], seconds }' $@.out >$@.result
	@grep -q ' 0 failed' $@.result || grep -q '^FAIL' $@.out || tail -n 40 $@.out
endef

# tap COMMAND: shows and counts the lines of TAP that the command prints. A command that fails counts as a failure.
define tap
	$(begin)
	+@{ $(1); } >$@.out 2>&1 || echo "not ok - $@ ends with status $$?" >>$@.out
	@if grep -q '^not ok' $@.out; then tail -n 60 $@.out; else sed -n 's/^ok [0-9]* -/$@: ok  /p' $@.out; fi
	@awk -v seconds=$(seconds) '/# SKIP/ { s++; next } /^ok/ { p++ } /^not ok/ { f++ } \
		END { printf "%d passed, %d failed, %d skipped, %d s\n", p, f, s, seconds }' $@.out >$@.result
endef

# skips LOG...: names each test that was skipped.
skips = @sed -nE 's/^(ok [0-9]+ - |1\.\.0)(.*) \# SKIP/$@: skipped \2:/p' $(1) 2>/dev/null || :

# ---- the build with gcc

# Together, quick and long are `make check`.
quick long valgrind bench claims:
	$(call suites,gcc,check-$@)

# valgrind runs some of their programs again, and writes the same logs.
valgrind: $(filter quick,$(MAKECMDGOALS))
valgrind: export PATH := $(CURDIR)/valgrind/bin:$(PATH)
long: $(filter valgrind,$(MAKECMDGOALS))

abi:
	$(call suites,gcc,check-abi)
	$(call skips,gcc/tests/abi/abi.log)

frameworks:
	$(call suites,gcc,check-frameworks)
	$(call skips,gcc/tests/python/frameworks.log)

launchers:
	$(call suites,gcc,check-launch)
	$(call skips,gcc/tests/launch/*.log)

lint:
	$(call tap,$(MAKE) -C gcc lint TIDY=changed)

# ---- other builds

# These builds omit the tests with the tag "once", whose result no compiler or sanitizer changes.
clang untrusted sanitize: export CK_EXCLUDE_TAGS = once
# Together, untrusted and sanitize are `make check` under the sanitizers. They share a folder, so they take turns.
untrusted:
	$(call suites,sanitize,check-untrusted)
sanitize: $(filter untrusted,$(MAKECMDGOALS))
	$(call suites,sanitize,check-except-untrusted once=)
clang:
	$(call suites,$@,check-portable)

# The small build begins with the objects of gcc, and compiles only its own files and those that depend on config.h.
small: export FULL_BUILD = $(CURDIR)/gcc
small:
	@cp -Rp gcc/src small/ && cp -Rp gcc/tests/unit small/tests/ && touch small/config.h
	$(call suites,small,check)

# The emulator is fastest with an old processor, as in a Raspberry Pi 4.
arm64: export EMULATOR = qemu-aarch64 -cpu cortex-a72 -L $(CURDIR)/arm64-root
arm64: export NATIVE = $(CURDIR)/gcc
arm64:
	$(call suites,$@,check-arm64)

systems:
	$(call tap,../tools/check-systems zig systems)

# The wheel has its own build. Its test uses no build folder.
wheels: export AUDITWHEEL = $(FRAMEWORKS)/bin/auditwheel
wheels:
	$(call tap,MAKEFLAGS= JOBS=1 CC=$(WHEEL_CC) ../tools/make-wheel "$$PWD/wheel" && SRCDIR=$$(cd .. && pwd) ../tests/wheel/wheel.sh)
