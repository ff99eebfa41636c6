#!/bin/sh
# The code follows the rules of tools/check-layers, and the tool detects small trees that break them.
. "$SRCDIR/tests/swarm_lib.sh"
check "the code keeps to src/layers" "$SRCDIR/tools/check-layers"

begin() { rm -rf src && mkdir -p src/method && : >exceptions; }
# define NAME STATEMENT [TIMES]: a file with the function p2pi_NAME.
define() { { printf 'void\np2pi_%s(void)\n{\n' "$1"; yes "    $2" | head -n "${3:-1}"; echo '}'; } >"src/method/$1.c"; }
passes() { awk -f "$SRCDIR/tools/c-code.awk" -f "$SRCDIR/tools/code-structure.awk" exceptions src/method/* >found; }
finds() { ! passes && said found "$@"; }

begin && define a 'p2pi_b();' && define b 'p2pi_a();'
check "a cycle of calls is found" finds "cycle of 2 files" "src/method/b.c -> src/method/a.c (p2pi_a)"
echo 'cycle src/method/a.c src/method/b.c: a reason' >exceptions
check "a cycle has no exception" finds "cycle of 2 files" 'expected "include FILE HEADER: REASON"'
begin && define a 'p2pi_b();' && define b 'puts("p2pi_a()"); /* p2pi_a() */'
check "comments and texts are no calls" passes
begin && define a 'p2pi_b();' && define b 'p2pi_c();' && define c 'p2pi_d();' && define d 'p2pi_a();'
check "a cycle of four files is found" finds "cycle of 4 files"
begin && echo '#include "method/b.h"' >src/method/a.h && echo '#include "method/a.h"' >src/method/b.h
check "a cycle of includes is found" finds "cycle of 2 files"
begin && echo '#include "base/fail.h"' >src/method/a.c
check "a private header in a method is found" finds "includes base/fail.h"
begin && define a 'step();' 78
check "long functions are found" finds "p2pi_a has 81 lines" "0 of 1 functions"
define a 'step();' 77
check "a function may have 80 lines" eval 'finds "0 of 1 functions" && ! grep "has 80 lines" found'

# ---- whole trees. Each test adds one line to a tree that passes.

# add FILE LINE
add() { mkdir -p "tree/${1%/*}" && printf '%b\n' "$2" >>"tree/$1"; }
tree() {
    rm -rf tree && mkdir -p tree/src tree/tests tree/examples tree/bench && : >tree/src/layer-exceptions
    printf '%s\n' 'base:' 'transport: base' 'model: base' 'node: base' \
        'node/core: base' 'node/membership: node/core' 'node/state: node/core' >tree/src/layers
    add include/p2popt/api.h '#include <stddef.h>'
    add src/base/fail.h '#include <p2popt/api.h>'
    add src/base/os/os_memory.h '#include <malloc.h>'
    add src/base/os/os_memory.c 'int advice = madvise(0, 0, 0);'
    add src/transport/endpoint.c '#include "base/os/os_memory.h"'
    add src/model/model.h '#include "base/fail.h"\ntypedef struct {\n    int size;\n} shape;\nstruct plan {\n};'
    add src/node/core/inbox.h '#include "base/fail.h"'
    add src/node/core/outbox.h '#include "node/core/inbox.h"'
    add src/node/membership/members.h '#include "node/core/inbox.h"'
    add src/node/state/saving.c '#include "node/core/inbox.h"'
    add src/node/drive.h '#include "node/membership/members.h"'
    add apps/tool/model/predict.h '#include "os_memory.h"'
    add apps/lab/lab.c '#include "model/predict.h"'
    add apps/lab/lab.c 'int sent = child_signal(0, 0) + link->wait(0);'
    add apps/p2popt/common/child.c 'int pid = fork();'
    add apps/p2popt/common/signals.c 'int set = sigaction(0, 0, 0);'
    add apps/tool/draw.c 'void\ndraw_all(void)\n{\n    read_all();\n}'
}
tree_passes() { env SRCDIR="$work/tree" "$SRCDIR/tools/check-layers" >found; }
# refuses FILE LINE MESSAGE
refuses() { tree && add "$1" "$2" && ! tree_passes && said found "$3"; }

tree
check "a tree that follows the rules passes" eval 'tree_passes || ! cat found'
check "a module cannot include a higher one" refuses src/base/text.c '#include "model/model.h"' "not allow model in base"
check "nor can a folder of the node" refuses src/node/core/new.c '#include "model/model.h"' "not allow model in node"
check "a folder of the node cannot include a higher one" \
    refuses src/node/core/new.c '#include "node/membership/members.h"' "not allow node/membership in node/core"
check "nor one that its line does not name" \
    refuses src/node/state/saving.c '#include "node/membership/members.h"' "not allow node/membership in node/state"
check "nor a module that only the line of the node names" \
    refuses src/node/state/saving.c '#include "base/fail.h"' "not allow base in node/state"
check "nor the files at the top" refuses src/node/state/saving.c '#include "node/drive.h"' "not allow node in node/state"
check "a relative path is no way around" refuses src/base/text.c '#include "../model/model.h"' "a file below src/"
check "the text of a spec decides nothing" \
    refuses src/model/new.c 'int plain = strcmp(v->aggregator.s, "mean") == 0;' "expected its traits"
check "also not in the tool" \
    refuses apps/lab/lab.c 'int own = strncmp(p2p_swarm_get(swarm, "shard"), "own", 3) == 0;' "expected its traits"
check "a message of the library names no option" \
    refuses src/model/new.c 'const char *advice = "continue with --resume";' "expected the setting"
check "a new module needs a line" refuses src/solve/solve.c '' "no line for src/solve"
check "so does a new folder of the node" refuses src/node/new/new.c '' "no line for src/node/new"
check "a line needs its folder" refuses src/layers 'sim: base' "no folder src/sim"
check "the lines cannot form a cycle" refuses src/layers 'sim: later' "expected a folder of an earlier line"
check "a program cannot include a private header" refuses apps/lab/lab.c '#include "model/model.h"' "which is private"
check "nor can a public header" refuses include/p2popt/api.h '#include "base/fail.h"' "which is private"
for file in src/base/text.c src/transport/zmq/accepted.c apps/lab/lab.c include/p2popt/api.h; do
    check "a header of Linux is found in $file" refuses $file '#include <sys/inotify.h>' "not in tools/portable-headers"
done
check "so is a header of glibc in a condition" refuses apps/lab/lab.c '#  include <malloc.h>' "not in tools/portable-headers"
for line in '#define _GNU_SOURCE' 'int fd = accept4(0, 0, 0, 0);' 'int flags = MAP_ANONYMOUS;' 'char *p = "/proc/self";'; do
    check "an extension is found: ${line#\#}" refuses src/model/model.c "$line" "extensions of Linux or glibc"
done
for call in fork execvp posix_spawnp popen system waitpid kill; do
    check "only child.c may call $call" refuses apps/lab/lab.c "int n = $call(0);" "a function of apps/p2popt/common/child.c"
done
for call in signal sigaction sigprocmask pthread_sigmask raise; do
    check "only signals.c may call $call" \
        refuses apps/p2popt/common/child.c "int n = $call(0);" "a function of apps/p2popt/common/signals.c"
done
check "a cycle in a program is found" refuses apps/tool/read.c 'void\nread_all(void)\n{\n    draw_all();\n}' "cycle of 2 files"
# accepts FILE LINE
accepts() { tree && add "$1" "$2" && { tree_passes || ! cat found; }; }

form=0
while read -r line; do
    check "a second type of a name is found, form $((form += 1))" refuses apps/lab/lab.c "$line" "is also in"
done <<'END'
typedef struct {\n    int rows;\n} shape;
typedef enum { ROUND, FLAT } shape;
typedef int shape[2];
typedef int shape __attribute__((vector_size(64)));
typedef void shape(int rows,\n    int cols);
typedef void (*shape)(int rows);
union shape {\n};
typedef int plan;
END
check "a declaration is no second type" accepts src/base/fail.h 'typedef struct plan plan;\nstruct plan;'

while read -r line; do
    check "a nested ?: is found: ${line%%\\*}" refuses examples/embed.c "$line" "nested ?:"
done <<'END'
x = a ? 1 : b ? 2 : 3;
x = a ? b ? 1 : 2 : 3;
x = a ? 1\n    : b ? 2\n        : 3;
x = a ? (b ? 1 : 2) : 3;
x = a ? 1 : f(2, g(b ? 3 : 4));
x = a ? y = 1, b ? 2 : 3 : 4;
x = a ? 1 : v[b ? 2 : 3];
x = a ? p : (point){ .y = 1, .z = b ? 2 : 3 };
x = f(a ? 1 : 2, 3) >= 4 ? 5 : 6;
#define SIGN(x) ((x) < 0 ? -1 \\\n    : (x) > 0 ? 1 : 0)
END
while read -r line; do
    check "a ?: beside another one passes: ${line%%\\*}" accepts examples/embed.c "$line"
done <<'END'
x = f(a ? 1 : 2, b ? 3 : 4) + (c ? 5 : 6);
int x = a ? 1 : 2, y = b ? 3 : 4;
v[a ? 1 : 2] += b ? 3 : 4;
if (a ? b : c)\n    return d ? 1 : 2;
x = a ? '?' : f("b ? 1 : 2"); /* c ? 3 : 4 */
#define ONE a ? 1 : 2\n#define TWO b ? 3 : 4
END
for line in 'zmq_ctx_new();' 'zmq_ctx_term(c);' 'zmq_bind(s, e);' 'zmq_connect(s, e);' 'zmq_poll(i, 1, 0);' \
    'zmq_msg_recv(m, s, 0);' 'int option = ZMQ_CURVE_SERVER;'; do
    check "a call of ZeroMQ is found: $line" refuses src/transport/zmq/zmq_link.c "$line" "a call of ZeroMQ"
done
tree && add src/transport/zmq/zmq_socket.c 'int ended = zmq_ctx_term(0);'
check "its own file may have such a call" tree_passes
plan
