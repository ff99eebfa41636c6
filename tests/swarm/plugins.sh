#!/bin/sh
# Plug-ins: the example in all commands, the errors, and the inputs that must never load code.
. "$SRCDIR/tests/lib/swarm_lib.sh"
if [ ! -e "$BUILDDIR/.libs/libp2popt.so" ]; then
    echo "1..0 # SKIP no shared library in this build"
    exit 0
fi
mkdir bin && ln -s "$P2POPT" "$P2POPT_LAB" bin && PATH=$work/bin:$PATH || exit 99

build() { # NAME ARGUMENT...
    output=$1.so
    shift
    cc -shared -fPIC -Wall -Wextra -Werror -I"$SRCDIR/include" -o "$output" "$@" -L"$BUILDDIR/.libs" -lp2popt
}
# Build the example after editing it with a sed script.
variant() { sed "$2" "$SRCDIR/examples/plugin.c" >"$1.c" && build "$1" "$1.c"; } # NAME SCRIPT
from_text() { printf '#include <p2popt/extension.h>\n#include <p2popt/unstable/method.h>\n%s\n' "$2" >"$1.c" && build "$1" "$1.c"; }
fails() { # STATUS TEXT COMMAND...
    expected=$1 text=$2
    shift 2
    "$@" >out 2>err
    is $? "$expected" status && said err "$text" && is "$(wc -l <err)" 1 lines
}
digest() { sha256sum "$1" | cut -c 1-16; }
heart="--nodes 4 --data sample:heart --topology star"
own="$heart --method my-ef21 --compressor my-block-max"

check "the example builds" build plugin "$SRCDIR/examples/plugin.c"
lists() {
    p2popt list my-ef21 my-block-max my-medoid --plugin=plugin.so >out && said out "my-ef21" "contractive" "my-medoid" "size=int"
}
check "list shows its members" lists
# 800 entries form 100 blocks, each sent as a one-byte index and a four-byte float.
compresses() {
    p2popt compress --plugin plugin.so --compressor my-block-max:size=8 --dim 800 --draws 2 --seconds 0 --json >out &&
        said out '"bytes_longest":500,' '"constants_kept":true'
}
check "compress measures its compressor" compresses

# The option is last, and the nodes of tcp and ipc are other processes.
runs() {
    for transport in sim inproc ipc tcp; do
        p2popt run $own --shard by-label --rounds 400 --tolerance 0 --transport $transport --json --quiet --output $transport \
            --plugin plugin.so >out && json gap <out | awk '{ exit !($1 < 1e-3) }' &&
            cmp sim/solution.npy $transport/solution.npy || return
    done
}
check "run has the same solution on each transport" runs
# With the medoid, the loss must fall from its initial ln 2 = 0.69. With the mean, the attacker makes it rise.
aggregates() {
    for rule in mean my-medoid; do
        p2popt run --plugin plugin.so $own --aggregator $rule --attack shift:offset=1@3 --rounds 100 --tolerance 0 --transport sim \
            --json --quiet --output $rule 2>/dev/null | json objective >$rule.value
    done
    awk -v mean="$(cat mean.value)" '{ exit !($1 < 0.6 && mean > 1) }' my-medoid.value
}
check "its aggregator resists an attack" aggregates

sweep() { p2popt-lab sweep $heart --method my-ef21 --method ef21 --compressor my-block-max --rounds 20 --output methods.tsv "$@"; }
sweeps() {
    sweep --plugin plugin.so --jobs 2 && said methods.tsv "plugin=plugin.so@sha256:$(digest plugin.so)" &&
        is "$(grep -c 'ef21	rounds	20	0\.' methods.tsv)" 2 rows
}
check "sweep passes it on, and records it" sweeps
check "a changed plug-in builds" variant changed 's/p2p_method_auto_step(m, 0.5/p2p_method_auto_step(m, 0.4/'
mkdir other && cp changed.so other/plugin.so
check "sweep does not complete the table of another build" fails 2 "different settings" sweep --plugin other/plugin.so
# This plug-in changes its own modification time when it is loaded.
variant moving 's/^#include <string.h>/&\n#include <utime.h>/; s/^    p2p_status st = p2p_method_register/    utime("moving.so", \&(struct utimbuf){ 1, 1 });\n&/'
rm methods.tsv
check "sweep stops if the file changes" fails 1 "moving.so: the file changed" sweep --plugin moving.so
compares() {
    p2popt-lab compare --plugin plugin.so $heart --rounds 20 --measure gap --method my-ef21 --compressor my-block-max \
        --method gd >out && said out "my-ef21" "plugin=plugin.so@sha256:$(digest plugin.so)"
}
check "compare passes it on, and records it" compares
tunes() {
    p2popt tune --plugin plugin.so $own --trials 4 --goal gap=1e-3 >out &&
        line=$(grep '^  p2popt run' out) && eval "$line --transport sim --output tuned" && said out my-ef21
}
check "tune prints a command that runs" tunes
compares() {
    p2popt-lab compare --plugin plugin.so $own --method gd --rounds 20 --search no --measure gap --candidates 2 --seeds 2 >out &&
        said out "my-ef21:step=" "plugin=plugin.so@sha256:$(digest plugin.so)" && eval "$(sed -n '1s/^[^ ]* + [^ ]*: //p' out)"
}
check "compare tunes its method, and prints a command that runs" compares
from_the_manual() {
    for part in custom-method:my_method plugins:my_plugin; do
        "$SRCDIR/tests/docs/page-checks/extract-code" "$SRCDIR/man/research/p2popt-${part%:*}.7" "${part#*:}.c"
    done >mine.c && build mine mine.c &&
        p2popt run --plugin mine.so --plugin plugin.so --plugin ./mine.so $heart --method my-cold --compressor my-block-max:size=2 \
            --rounds 20 --tolerance 0 --transport sim --output two
}
check "the plug-in of the manual works with the compressor of another one" from_the_manual

# ---- sites

p2popt init --plugin plugin.so $own --nodes 2 --security none --rounds 20 --tolerance 0 --output swarm >commands 2>&1
sed -i "s|tcp://[^\"]*:|ipc://$work/|" swarm/swarm.yaml
check "init prints the option for the nodes" said commands "p2popt node --swarm swarm/swarm.yaml --plugin plugin.so"
pair() { # OPTIONS-0 OPTIONS-1
    p2popt node --swarm swarm/swarm.yaml --rank 0 $1 >0.log 2>&1 &
    first=$!
    p2popt node --swarm swarm/swarm.yaml --rank 1 $2 >1.log 2>&1 &
    second=$!
    started="$first $second"
}
agree() { pair "$@" && ends $first 60 && is "$status" 0 status && ends $second 60 && is "$status" 0 status; }
differ() { # OPTIONS-0 OPTIONS-1 TEXT...
    : >0.log && pair "$1" "$2" && wait_for 60 grep plug-ins 0.log
    kill -9 $started
    wait
    shift 2 && said 0.log plug-ins "$@"
}
check "a plug-in that the swarm does not use may differ" agree "--plugin plugin.so" "--plugin mine.so --plugin plugin.so"
check "nodes with different builds refuse each other" differ "--plugin plugin.so" "--plugin changed.so" \
    "$(digest plugin.so)" "$(digest changed.so)"
versions() {
    variant one 's/(load, NULL)/(load, "1")/' && build again -O1 one.c && ! cmp -s one.so again.so &&
        variant two 's/(load, NULL)/(load, "2")/' && agree "--plugin one.so" "--plugin again.so" &&
        differ "--plugin one.so" "--plugin two.so" "my-ef21 version 1" "my-ef21 version 2"
}
check "a version replaces the digest" versions

# The inviter offers a run that needs the plug-in, and $guest gets the guest's exit status. plugin.so is in the
# guest's working directory whether or not its options name it.
meets() { # NAME OPTION-OF-THE-GUEST...
    tables=$SRCDIR/examples/plants name=$1
    shift
    p2popt invite "$tables/bonn/machines.csv" --label outcome --nodes 2 \
        --plugin plugin.so --method my-ef21 --compressor my-block-max --topology star --rounds 5 --tolerance 0 --host 127.0.0.1 \
        --site-name inviter --yes --allow-disclosure --output $name-0 >$name.ticket 2>0.log </dev/null &
    started=$!
    wait_for 60 grep '^p2popt1' $name.ticket &&
        p2popt join - "$tables/ulm/machines.csv" --site-name guest --host 127.0.0.1 --yes --allow-disclosure --output $name-1 "$@" \
            <$name.ticket >1.log 2>&1
    guest=$?
    kill -9 $started
    wait
}
offer_loads_nothing() { meets bare; is "$((guest > 0))" 1 failure && said 1.log 'method "my-ef21": unknown'; }
check "an offer names the method, and loads nothing" offer_loads_nothing
guest_has_it() { meets full --plugin plugin.so; said 1.log "--plugin plugin.so" && is $guest 0 status; }
check "a guest with the plug-in joins, and gets it in the command for a restart" guest_has_it

# ---- errors

refused() { fails "$1" "$2" p2popt list --plugin "$3" methods; } # STATUS TEXT FILE
check "a missing file" refused 1 "plug-in none.so: No such file" none.so
check "no folder of the system is searched" refused 1 "plug-in libm.so.6: No such file" libm.so.6
check "a file that is no shared object" refused 1 "plug-in mine.c: expected a shared object" mine.c
from_text bare 'int unused;'
check "a missing entry point" refused 2 "plug-in bare.so: no entry point" bare.so
from_text future 'const p2p_plugin p2p_plugin_entry = { P2P_PLUGIN_ABI + 100, NULL, NULL };'
check "another binary interface" refused 2 "built for ABI version 10" future.so
from_text newer 'p2p_status p2p_future(void); P2P_PLUGIN(p2p_future, NULL);'
check "a function that this library lacks" refused 1 "p2p_future" newer.so
from_text idle 'static p2p_status load(void) { return P2P_OK; } P2P_PLUGIN(load, NULL);'
check "a plug-in without members" refused 2 "nothing is registered" idle.so
variant clash 's/"my-block-max"/"topk"/'
check "the name of a built-in member" refused 2 'plug-in clash.so: compressor vtable "topk": the name is taken' clash.so
check "the name of another plug-in" fails 2 'plug-in changed.so: method vtable "my-ef21": the name is taken' \
    p2popt list --plugin plugin.so --plugin changed.so

# ---- only the command line loads code

# Merely loading this library creates the file "marked".
from_text mark '#include <stdio.h>
__attribute__((constructor)) static void mark(void) { fclose(fopen("'"$work"'/marked", "w")); }'
harmless() { ! "$@" && [ ! -e marked ]; }
check "an abbreviation loads nothing" harmless p2popt list --plug mark.so
check "the argument of another option loads nothing" harmless p2popt run $heart --transport --plugin=mark.so
with_setting() { (echo "$1" && cat swarm/swarm.yaml) >evil.yaml && harmless p2popt node --swarm evil.yaml --rank 0; }
check "a configuration file cannot load a plugin" with_setting 'plugin: "./mark.so"'
claim() {
    printf 'paper none\nclaim none\ncommand run %s --rounds 2\ncase a %s\nmeasure loss objective\nexpect a.loss < 1\n' "$heart" "$1" >a.claim
    shift
    p2popt-lab claim --short ./a.claim "$@"
}
check "a claim may use the plug-in of its user" claim "--method my-ef21 --compressor my-block-max" --plugin plugin.so
for words in "--plugin $work/mark.so" "--plugin=$work/mark.so" "--plugi $work/mark.so"; do
    check "a claim file loads nothing by ${words%%/*}" harmless claim "$words"
done
leaves_its_mark() { ! p2popt list --plugin mark.so && [ -e marked ]; }
check "the option does run the code of this file" leaves_its_mark
plan
