# awk -v tree=FOLDER/ -f coverage.awk TRACEFILE
#
# Prints the covered lines of each module from a file of lcov, and writes the functions that have never run to unused.txt.
BEGIN { FS = "[:,]"; printf "" >"unused.txt" }

$1 == "SF" {
    file = substr($0, length("SF:" tree) + 1)
    split(file, part, "/")
}
$1 == "FN" { line[$NF] = $2 }
$1 == "FNDA" && $2 == 0 { print file ":" line[$3] ": " $3 >"unused.txt" }
$1 == "DA" {
    for (i = split(part[1] " " part[1] "/" part[2], folder, " "); i > 0; i--) {
        lines[folder[i]]++
        covered[folder[i]] += $3 > 0
    }
}

END {
    for (name in lines)
        printf "%-20s %5.1f %% of %5d lines\n", name, 100 * covered[name] / lines[name], lines[name]
}
