#!/bin/sh
# Checks the manual pages: their syntax, their options and entries against the program, and their examples.
#
# MAN_PAGES="p2popt-cold.7 p2popt-run.1" limits the syntax checks and the examples, which take most of the time, to
# these pages. The comparisons of the whole manual with the program always run.
man=$SRCDIR/man
pages=$(ls "$man"/*.[1357] "$man"/research/*.[1357])
path_of() { echo "$pages" | grep "/$1\$"; }
selected_pages=$pages
if [ -n "$MAN_PAGES" ]; then
    selected_pages=$(for name in $MAN_PAGES; do path_of "${name##*/}" || exit; done) || {
        echo "Bail out! MAN_PAGES takes file names such as p2popt-cold.7, not $MAN_PAGES"
        exit 99
    }
fi
selected() { echo "$selected_pages" | grep -q "/$1\$"; }
helpers=$SRCDIR/tests/docs/page-checks
work=$(mktemp -d "${TMPDIR:-/tmp}/p2popt-man-XXXXXX") || exit 99
trap 'rm -rf "$work"' EXIT
cd "$work" || exit 99
mkdir bin && ln -s "$P2POPT" "$P2POPT_LAB" bin
PATH=$work/bin:$PATH

n=0
result() { # STATUS TITLE: output of the check is in `out`
    n=$((n + 1))
    if [ "$1" = 0 ]; then
        echo "ok $n - $2"
    else
        echo "not ok $n - $2"
        sed 's/^/# /' out | head -30
    fi
}
skip() { n=$((n + 1)); echo "ok $n - $1 # SKIP $2"; }

for page in $selected_pages; do
    name=$(basename "$page")
    if command -v mandoc >/dev/null 2>&1; then
        mandoc -Tlint -Wwarning "$page" >out 2>&1
        result $? "$name lints"
    else
        skip "$name lints" "no mandoc"
    fi
done

# The man of Debian uses groff, which garbles a table that is too wide for a terminal.
if command -v groff >/dev/null 2>&1; then
    for page in $selected_pages; do groff -mdoc -Tutf8 -rLL=78n -z "$page" 2>&1; done | grep "break line" >out
    [ ! -s out ]
    result $? "groff fits the pages into 80 columns"
else
    skip "groff fits the pages into 80 columns" "no groff"
fi

"$helpers/check-tables" $selected_pages >out 2>&1
result $? "no table joins two cells"

# The index of man keeps the quotes around an argument of .Nd.
mkdir man3 && awk -v folder=man3 -f "$man/header-pages.awk" "$man/libp2popt.3" "$SRCDIR"/include/p2popt/*.h \
    "$SRCDIR"/include/p2popt/unstable/averager.h "$SRCDIR"/include/p2popt/unstable/invitation.h \
    "$SRCDIR"/include/p2popt/unstable/method.h "$SRCDIR"/include/p2popt/unstable/oracle.h >out 2>&1 &&
    ! grep '^\.Nd.*"' $pages man3/*.3 >out
result $? "the summaries for man -k have no quotes"

# man -k searches the NAME section, ignoring case.
for pair in Byzantine:byzantine Byzantine:aggregators variational:vi stopping:verdict quantisation:compressors \
    PyTorch:neural-networks; do
    word=${pair%:*} name=p2popt-${pair#*:}
    grep '^\.Nd ' "$(path_of "$name.7")" >out 2>&1 && grep -qi "$word" out
    result $? "man -k $word finds $name(7)"
done

listed_in() { sed -n "/^\.Sh $2/,/^\.Sh / s/^\.It Xr \(.*\) /\1./p" "$man/$1" | sort; } # PAGE SECTION
(cd "$man" && printf '%s\n' *.[1357] p2popt-research.7) | grep -vx p2popt.1 | sort >expected
listed_in p2popt.1 "MANUAL PAGES" | diff expected - >out
result $? "the map of p2popt(1) has each page of the user manual once, and the index of the research manual"
(cd "$man/research" && printf '%s\n' *.[1357]) | grep -vx p2popt-research.7 | sort >expected
listed_in research/p2popt-research.7 "MANUAL PAGES" | diff expected - >out
result $? "the map of p2popt-research(7) has each page of the research manual once"

"$helpers/check-references" "$SRCDIR" $pages man3/*.3 >out 2>&1
result $? "every page that the sources, the messages and the documents name exists"

for program in p2popt p2popt-lab; do
    for command in $($program --help | sed -n 's/^  \([a-z]*\) .*/\1/p'); do
        $program "$command" --help-all | "$helpers/check-options" "$(path_of "$program-$command.1")" >out 2>&1
        result $? "$program-$command(1) has the options of --help-all"
    done
done

for family in methods compressors topologies mixings problems aggregators transports attacks channels settings; do
    section=$(echo "$family" | tr a-z A-Z)
    grep -l "^\.Sh $section\$" "$man"/*.[157] "$man"/research/*.[157] | while read -r page; do cat "$page"; done >"$family"
    p2popt list --long "$family" | "$helpers/check-registry" "$family" "$section" >out 2>&1
    result $? "the pages have the $family of the registry"
done

form() { # FAMILY START...
    family=$1
    shift
    "$helpers/check-form" "$family" "$(echo "$family" | tr a-z A-Z)" "Use it" Example: "$@" >out 2>&1
    result $? "the entries of the $family have all parts"
}
form methods ".It Messages" ".It Compressor" ".It Topology" ".It Convergence" Source:
! p2popt list methods | grep -vE '\[(checked against .*|a reconstruction from the abstract|our own design)\]$' >out && ! grep '^Checked ' methods >out
result $? "the list gives the evidence for each method, and the pages do not repeat it"
ran=$(p2popt list methods | grep -c 'which we have run') rebuilt=$(p2popt list methods | grep -c 'a reconstruction')
grep -L "[^0-9]$ran methods" "$SRCDIR/README.md" "$man/p2popt-methods.7" >out
grep -L "[^0-9]$rebuilt methods" "$SRCDIR/README.md" "$man/p2popt-methods.7" >>out
! grep -q . out
result $? "the README and p2popt-methods(7) count the evidence labels correctly"
form compressors ".It Class" ".It Bits"
form aggregators ".It Needs" ".It Guarantee" ".It Cost" Source:
form problems Constants: Source:
form topologies
p2popt list --long compressors | "$helpers/check-classes" compressors COMPRESSORS >out 2>&1
result $? "each compressor has the classes and the source of the registry"

sed -n 's/^    X(\(P2P_[A-Z]*\), *\(-\{0,1\}[0-9]*\), *"\(.*\)").*/.It Dv \1 Ta \2 Ta \3/p' \
    "$SRCDIR/include/p2popt/status.h" >statuses
sed -n '/^\.Sh ERRORS/,$p' "$man/libp2popt.3" | grep '^\.It Dv P2P_' | diff statuses - >out 2>&1
result $? "libp2popt(3) has the list of statuses"
for pair in libp2popt.3:embed.c libp2popt-node.3:listen.c p2popt-vi.7:constraint.c p2popt-vi.7:game.c; do
    name=${pair%:*} example=examples/${pair#*:}
    "$helpers/extract-code" "$man/$name" "$example" | diff "$SRCDIR/$example" - >out 2>&1
    result $? "$name has $example, which is compiled and run by another test"
done
"$helpers/extract-code" "$man/p2popt-coupled.7" examples/localise.c | diff "$SRCDIR/examples/localise.c" - >out 2>&1
result $? "p2popt-coupled(7) has examples/localise.c, which is compiled and run by another test"
"$helpers/extract-code" "$man/p2popt-vi.7" examples/cournot.py | diff "$SRCDIR/examples/cournot.py" - >out 2>&1
result $? "p2popt-vi(7) has examples/cournot.py, which is run by another test"
"$helpers/extract-code" "$man/research/p2popt-custom-method.7" my_method.c >out && [ "$(wc -l <out)" -le 40 ]
result $? "the method of p2popt-custom-method(7), which check_outside_methods runs, has at most 40 lines"

(cd "$SRCDIR" && "$helpers/check-messages" man/p2popt-troubleshooting.7 $(find src apps include -name '*.[ch]')) >out 2>&1
result $? "the sources have the messages of p2popt-troubleshooting(7)"

for page in $(echo "$selected_pages" | grep -v '\.3$'); do
    name=$(basename "$page")
    "$helpers/extract-examples" "$page" >script
    [ -s script ] || continue
    mkdir "$name"
    (cd "$name" && "$helpers/with-free-ports" ../script) >"$name.log" 2>&1 </dev/null
    status=$?
    tail -n 15 "$name.log" >out
    result $status "the examples of $name run"
done

if selected p2popt-membership.7; then
    grep '"rank": 2' p2popt-membership.7/third/model.json >out 2>&1
    result $? "a third node has joined the service of p2popt-membership(7)"
fi
if selected p2popt-lab-compare.1; then
    grep '^NIDS .* loses$' p2popt-lab-compare.1.log >out 2>&1 && [ -s p2popt-lab-compare.1/paper/table.tex ]
    result $? "the comparison of p2popt-lab-compare(1) has a verdict and a table"
fi

# The numbers that the pages state. These checks read the results of the examples.
rows() { sed -n "/^\.S[hs] $2/,/^\.El/ s/ Ta / /gp" "$man/$1" | sed '1d; s/^\.It //'; } # PAGE HEADING
near() { awk "BEGIN { exit !($1 > $2 / $3 && $1 < $2 * $3) }" || echo "the page has $2 instead of $1"; } # FOUND STATED FACTOR
final() { # TABLE SETTINGS FIELD: the field in the last line of a run of the tutorial
    tail -n 1 "p2popt-tutorial.7/$1.tsv.runs/$2"*/run.jsonl >measured && member "$3"
}
below() { awk "BEGIN { exit !($1 < $2) }" || echo "expected $1 below $2"; }
member() { sed "s/.*\"$1\":\([^,}]*\).*/\1/" measured; }
costs() { # RUN ROUNDS KB [SECONDS]: the run has converged at this cost
    tail -n 1 "$1/run.jsonl" >measured
    below "$(member gap)" "1e-8 * $(member objective)"
    near "$(member round)" "$2" 1.3
    near "$(member bytes_per_node) / 1000" "$3" 1.3
    [ $# = 3 ] || near "$(member seconds)" "$4" 1.3
}

if selected p2popt-sgd.7; then
    {
        tail -n 1 p2popt-sgd.7/parts-model/run.jsonl >measured && below 0.97 "$(member validation_accuracy)"
        paste -d, p2popt-sgd.7/new.csv p2popt-sgd.7/predictions.csv >measured
        below 485 "$(awk -F, '$3 == $4' measured | wc -l)"
    } >out 2>&1
    [ ! -s out ]
    result $? "the network of p2popt-sgd(7) classifies 97 % of the held-out rows and of the new ones"
fi

if selected p2popt-topologies.7; then
    rows p2popt-topologies.7 "Measured costs" >table
    while read -r topology _ gap rounds kilobytes seconds; do
        near "$(p2popt topology describe --nodes 20 "$topology" | sed -n 's/^[a-z ]*gap  *//p')" "$gap" 1.05
        costs "p2popt-topologies.7/$topology" "$rounds" "$kilobytes" "$seconds"
    done <table >out 2>&1
    [ -s table ] && [ ! -s out ]
    result $? "p2popt-topologies(7) has the measured costs"
fi

if selected p2popt-compressors.7; then
    rows p2popt-compressors.7 "Measured costs" >table
    while read -r spec small_rounds small_kilobytes rounds kilobytes seconds; do
        costs "p2popt-compressors.7/small-$spec" "$small_rounds" "$small_kilobytes"
        costs "p2popt-compressors.7/large-$spec" "$rounds" "$kilobytes" "$seconds"
    done <table >out 2>&1
    [ -s table ] && [ ! -s out ]
    result $? "p2popt-compressors(7) has the measured costs"
fi

if selected p2popt-cold.7; then
    rows p2popt-cold.7 EXAMPLES >table
    while read -r run _ rounds kilobytes; do costs "p2popt-cold.7/$run" "$rounds" "$kilobytes"; done <table >out 2>&1
    [ -s table ] && [ ! -s out ]
    result $? "p2popt-cold(7) has the measured costs"
fi

if selected p2popt-compressors.7; then
    rows p2popt-compressors.7 "Maximum message size" >table
    while read -r spec usual longest; do
        p2popt compress --compressor "$spec" --dim 100000 --draws 2 --seconds 0 --json >measured
        near "$(member bits_lean) * 100000 / 8" "$usual" 1.02
        near "$(member bytes_longest)" "$longest" 1.000001
    done <table >out 2>&1
    [ -s table ] && [ ! -s out ]
    result $? "p2popt-compressors(7) has the lengths of the messages"
fi

if selected p2popt-tutorial.7; then
    {
        near "$(final bytes identity bytes_per_node) / $(final bytes qinf bytes_per_node)" 2.5 1.2
        near "$(final bytes identity round)" "$(final bytes qinf round)" 1.3
        below "$(final exact acold gap)" "$(final exact cold gap) / 100"
        below "$(final exact cold gap)" "$(final exact dgd gap) / 100"
        below "$(final robust 1_sign-flip gap)" "$(final robust 1_drift gap)"
        below "$(final robust 1_drift gap)" "$(final robust 0_drift gap) / 2"
        near "$(final robust 0_sign-flip objective)" "log(2)" 1.01
    } >out 2>&1
    [ ! -s out ]
    result $? "the experiments of p2popt-tutorial(7) end as its text says"
fi
echo "1..$n"
