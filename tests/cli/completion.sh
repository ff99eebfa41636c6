#!/bin/sh
# The completions, in the real shells. bash and zsh run in a terminal, and get the key TAB.
work=$(mktemp -d "${TMPDIR:-/tmp}/p2popt-completion-XXXXXX") || exit 99
trap 'rm -rf "$work"' EXIT
cd "$work" || exit 99
mkdir bin results && ln -s "$P2POPT" "$P2POPT_LAB" bin && touch patients.csv
export PATH="$work/bin:$PATH" HOME="$work" TERM=xterm
unset XDG_CONFIG_HOME XDG_DATA_HOME
scripts=$SRCDIR/completions

# An unfinished line, and its last word after TAB.
cat >table <<'END'
p2popt ke;keygen
p2popt help topo;topology
p2popt-lab go;gof
p2popt-lab gof --ref;--reference
p2popt-lab claim marin;marina
p2popt run --nod;--nodes
p2popt run --method exact-;exact-diffusion
p2popt run -c qin;qinf
p2popt run --compressor qinf:bi;qinf:bits=
p2popt run --method cold:step=1,goss;cold:step=1,gossip=
p2popt run --problem logistic:weights=sa;logistic:weights=samples
p2popt run --topology=ri;--topology=ring
p2popt run --attack sign-;sign-flip
p2popt run --dtype f3;f32
p2popt run --data pat;patients.csv
p2popt run --data=pat;--data=patients.csv
p2popt list meth;methods
p2popt topology desc;describe
p2popt topology describe --nodes 8 hyper;hypercube
p2popt compress --compare sign tern;terngrad
END
cut -d ';' -f 2 table >expected

# type_lines SETUP SHELL...: after TAB, the keys put "last" before the line. This function prints its last word.
type_lines() {
    setup=$1
    shift
    {
        echo "$setup; "'last() { shift $(($# - 1)); echo "$1" >>found; }'
        cut -d ';' -f 1 table | while read -r line; do printf '%s\t\001last \n' "$line"; done
        echo exit
    } | python3 "$SRCDIR/tests/lib/in_terminal.py" 200 env PS1='ready>' "$@" >log
}
in_bash() { type_lines ". '$scripts/p2popt-lab'" bash --norc --noprofile -i; }
in_zsh() { type_lines "bindkey -e; fpath=('$scripts' \$fpath); autoload compinit; compinit -u -D" zsh -f -i; }
in_fish() {
    cut -d ';' -f 1 table | scripts=$scripts fish -N -c 'source $scripts/p2popt-lab.fish
        while read line; complete -C $line | head -n 1 | cut -f 1; end' >found
}

n=0
for shell in bash zsh fish; do
    n=$((n + 1))
    rm -f found
    if ! command -v $shell >/dev/null || ! command -v python3 >/dev/null; then
        echo "ok $n - $shell completes # SKIP no $shell or no python3"
    elif in_$shell; diff expected found >difference 2>&1; then
        echo "ok $n - $shell completes commands, options, specs and files"
    else
        echo "not ok $n - $shell completes commands, options, specs and files"
        sed 's/^/# /' difference
    fi
done

for program in p2popt p2popt-lab; do
    for command in $($program --help | sed -n 's/^  \([a-z][a-z]*\)  .*/\1/p'); do
        $program "$command" --help-all | sed -n 's/^  \(-., \|    \)\(--[a-z-]*\).*/\2/p' | sort >listed
        $program --complete "$command" -- | cut -f 1 | sort | diff listed - | sed "s/^/# $command: /"
    done
done >difference
if [ -s listed ] && ! [ -s difference ]; then printf ok; else printf 'not ok'; fi
echo " $((n + 1)) - TAB offers exactly the options of the help"
cat difference
echo "1..$((n + 1))"
