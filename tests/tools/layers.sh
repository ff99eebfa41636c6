#!/bin/sh
# The code follows the rules of tools/check-layers, and the tool detects small trees that break them.
# The same goes for tools/part-sizes and the table of parts in doc/ARCHITECTURE.md.
. "$SRCDIR/tests/lib/swarm_lib.sh"
check "the code keeps to src/layers" "$SRCDIR/tools/check-layers"
check "the table of parts matches the code" "$SRCDIR/tools/part-sizes"

begin() { rm -rf src && mkdir -p src/core/method && : >exceptions; }
# define NAME STATEMENT [TIMES]: a file with the function p2pi_NAME.
define() { { printf 'void\np2pi_%s(void)\n{\n' "$1"; yes "    $2" | head -n "${3:-1}"; echo '}'; } >"src/core/method/$1.c"; }
passes() { awk -f "$SRCDIR/tools/c-code.awk" -f "$SRCDIR/tools/code-structure.awk" exceptions src/core/method/* >found; }
finds() { ! passes && said found "$@"; }

begin && define a 'p2pi_b();' && define b 'p2pi_a();'
check "a cycle of calls is found" finds "cycle of 2 files" "src/core/method/b.c -> src/core/method/a.c (p2pi_a)"
echo 'cycle src/core/method/a.c src/core/method/b.c: a reason' >exceptions
check "a cycle has no exception" finds "cycle of 2 files" 'expected "include FILE HEADER: REASON"'
begin && define a 'p2pi_b();' && define b 'puts("p2pi_a()"); /* p2pi_a() */'
check "comments and texts are no calls" passes
begin && define a 'p2pi_b();' && define b 'p2pi_c();' && define c 'p2pi_d();' && define d 'p2pi_a();'
check "a cycle of four files is found" finds "cycle of 4 files"
begin && echo '#include "core/method/b.h"' >src/core/method/a.h && echo '#include "core/method/a.h"' >src/core/method/b.h
check "a cycle of includes is found" finds "cycle of 2 files"
begin && echo '#include "core/base/fail.h"' >src/core/method/a.c
check "a private header in a method is found" finds "includes core/base/fail.h"
begin && echo '#include <p2popt/internal/table.h>' >src/core/method/a.c
check "so is a header that is not installed" finds "includes p2popt/internal/table.h"
begin && define a 'step();' 78
check "long functions are found" finds "p2pi_a has 81 lines" "0 of 1 functions"
define a 'step();' 77
allows_80_lines() { finds "0 of 1 functions" && ! grep "has 80 lines" found; }
check "a function may have 80 lines" allows_80_lines

# ---- whole trees. Each test adds one line to a tree that passes.

# add FILE LINE
add() { mkdir -p "tree/${1%/*}" && printf '%b\n' "$2" >>"tree/$1"; }
tree() {
    rm -rf tree && mkdir -p tree/src tree/tests tree/examples tree/bench && : >tree/src/layer-exceptions
    printf '%s\n' 'core/base:' 'core/transport: core/base' 'tables/model: core/base' 'core/node: core/base' \
        'core/node/common: core/base' 'core/node/membership: core/node/common' 'core/node/state: core/node/common' >tree/src/layers
    add include/p2popt/api.h '#include <stddef.h>'
    add include/p2popt/internal/details.h '#include <p2popt/api.h>'
    add include/p2popt/internal/all.h '#include <p2popt/internal/details.h>'
    add src/core/base/fail.h '#include <p2popt/api.h>'
    add src/core/base/os/os_memory.h '#include <malloc.h>'
    add src/core/base/os/os_memory.c 'int advice = madvise(0, 0, 0);'
    add src/core/transport/endpoint.c '#include "core/base/os/os_memory.h"'
    add src/tables/model/model.h '#include "core/base/fail.h"\ntypedef struct {\n    int size;\n} shape;\nstruct plan {\n};'
    add src/core/node/common/inbox.h '#include "core/base/fail.h"'
    add src/core/node/common/outbox.h '#include "core/node/common/inbox.h"'
    add src/core/node/membership/members.h '#include "core/node/common/inbox.h"'
    add src/core/node/state/saving.c '#include "core/node/common/inbox.h"'
    add src/core/node/drive.h '#include "core/node/membership/members.h"'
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
accepts_tree() { tree_passes || { cat found; return 1; }; }
check "a tree that follows the rules passes" accepts_tree
check "a module cannot include a higher one" \
    refuses src/core/base/text.c '#include "core/node/drive.h"' "not allow core/node in core/base"
check "the core cannot include another part" refuses src/core/node/new.c '#include "tables/model/model.h"' "outside the core"
refuses_listed_part() {
    tree || return 1
    add src/layers 'core/sim: tables/model' || return 1
    add src/core/sim/new.c '#include "tables/model/model.h"' || return 1
    ! tree_passes && said found "outside the core"
}
check "not even if its line names that part" refuses_listed_part
accepts_list() {
    tree || return 1
    add src/methods.def '' || return 1
    add src/core/node/new.c '#include "methods.def"' || return 1
    accepts_tree
}
check "the core may include a list" accepts_list
check "a folder of the node cannot include a higher one" refuses src/core/node/common/new.c \
    '#include "core/node/membership/members.h"' "not allow core/node/membership in core/node/common"
check "nor one that its line does not name" refuses src/core/node/state/saving.c \
    '#include "core/node/membership/members.h"' "not allow core/node/membership in core/node/state"
check "nor a module that only the line of the node names" \
    refuses src/core/node/state/saving.c '#include "core/base/fail.h"' "not allow core/base in core/node/state"
check "nor the files at the top" \
    refuses src/core/node/state/saving.c '#include "core/node/drive.h"' "not allow core/node in core/node/state"
check "a relative path is no way around" refuses src/core/base/text.c '#include "../model/model.h"' "a file below src/"
check "the text of a spec decides nothing" \
    refuses src/tables/model/new.c 'int plain = strcmp(v->aggregator.s, "mean") == 0;' "expected its traits"
check "also not in the tool" \
    refuses apps/lab/lab.c 'int own = strncmp(p2p_swarm_get(swarm, "shard"), "own", 3) == 0;' "expected its traits"
check "a message of the library names no option" \
    refuses src/tables/model/new.c 'const char *advice = "continue with --resume";' "expected the setting"
check "a new module needs a line" refuses src/tables/solve/solve.c '' "no line for src/tables/solve"
check "so does a new folder of the node" refuses src/core/node/new/new.c '' "no line for src/core/node/new"
check "a line needs its folder" refuses src/layers 'core/sim: core/base' "no folder src/core/sim"
check "the lines cannot form a cycle" refuses src/layers 'core/sim: later' "expected a folder of an earlier line"
check "a program cannot include a private header" refuses apps/lab/lab.c '#include "tables/model/model.h"' "which is private"
check "nor can a public header" refuses include/p2popt/api.h '#include "core/base/fail.h"' "which is private"
for file in include/p2popt.h include/p2popt/api.h include/p2popt/unstable/new.h; do
    check "$file cannot include an internal header" refuses $file '#include <p2popt/internal/details.h>' "which is not installed"
done
for file in src/core/base/text.c src/core/transport/zmq/accepted.c apps/lab/lab.c include/p2popt/api.h; do
    check "a header of Linux is found in $file" refuses $file '#include <sys/inotify.h>' "not in tools/portable-headers"
done
check "so is a header of glibc in a condition" refuses apps/lab/lab.c '#  include <malloc.h>' "not in tools/portable-headers"
for line in '#define _GNU_SOURCE' 'int fd = accept4(0, 0, 0, 0);' 'int flags = MAP_ANONYMOUS;' 'char *p = "/proc/self";'; do
    check "an extension is found: ${line#\#}" refuses src/tables/model/model.c "$line" "extensions of Linux or glibc"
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
check "a declaration is no second type" accepts src/core/base/fail.h 'typedef struct plan plan;\nstruct plan;'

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
while IFS=@ read -r line message; do
    check "an old form is found: ${line%%\\*}" refuses src/core/base/text.c "$line" "$message"
done <<'END'
if (a ||\n    (st =\n        f()) != P2P_OK)\n    g();@a status is assigned in a condition
return st == P2P_OK ? f() : st;@a ?: tests a status
if (st != P2P_OK)\n    return st;@a status is passed on by hand
p2pi_node_log(node, 2, "text");@a log level is a number
p2pi_node_log(node, a ? 1 : 2, "text");@a log level is a number
x = a && b && (c ||\n    d) ? 1 : 2;@4 of &&
static int\nis_small(int x)\n{\n    if (x < 0)\n        return 0;\n    return f(x) < 9;\n}@a private predicate returns int
END
while read -r line; do
    check "a good form passes: ${line%%\\*}" accepts src/core/base/text.c "$line"
done <<'END'
if (st != P2P_OK)\n    return explain(st);
x = a && b && c && f("d || e?");
static int\nsign(int x)\n{\n    return x < 0 ? -1 : 1;\n}
static int\nkeeps(int x)\n{\n    return x < 0;\n}\nconst table all = { keeps };
END
for line in 'zmq_ctx_new();' 'zmq_ctx_term(c);' 'zmq_bind(s, e);' 'zmq_connect(s, e);' 'zmq_poll(i, 1, 0);' \
    'zmq_msg_recv(m, s, 0);' 'int option = ZMQ_CURVE_SERVER;'; do
    check "a call of ZeroMQ is found: $line" refuses src/core/transport/zmq/zmq_link.c "$line" "a call of ZeroMQ"
done
tree && add src/core/transport/zmq/zmq_socket.c 'int ended = zmq_ctx_term(0);'
check "its own file may have such a call" tree_passes

# ---- the table of parts

# table_refuses FILE LINE MESSAGE: a correct table no longer passes once the line is added.
table_refuses() {
    rm -rf tree && add src/core/a.c '' && add apps/b.c '' && add python/p2popt/c.py ''
    add doc/ARCHITECTURE.md '| part | files | lines |\n| **All** | `src/core/`, `apps/`, `c.py` | 3 |'
    table_passes && add "$1" "$2" && ! table_passes && said found "$3"
}
table_passes() { env SRCDIR="$work/tree" "$SRCDIR/tools/part-sizes" >found; }
check "an outdated size is found" table_refuses apps/b.c '' "is 3, expected about 4"
check "so is a file without a part" table_refuses src/new/d.c '' "src/new/d.c belongs to no part"
check "so is a file with two parts" table_refuses doc/ARCHITECTURE.md '| **Other** | `apps/` | 0 |' "listed twice"
check "so is a path without a file" table_refuses doc/ARCHITECTURE.md '| **Other** | `gone/` | 0 |' "matches no source"
plan
