# Inserts a table of contents after the NAME section of a long HTML page. `mandoc -O toc` would omit it from a page
# whose sections have standard names, such as that of a command.
BEGIN { LONG_PAGE_LINES = 150 } # about two screens

function add_entry(heading,    anchor, is_section) {
    if (!match(heading, /id="[^"]*"/))
        return
    anchor = substr(heading, RSTART + 4, RLENGTH - 5)
    is_section = heading ~ /class="Sh"/
    gsub(/<[^>]*>/, "", heading)
    if (anchor != "NAME")
        contents = contents (is_section ? "<dt>" : "<dd>") "<a href=\"#" anchor "\">" heading "</a>\n"
}

{ lines[NR] = $0 }
/<\/section>/ && !end_of_name { end_of_name = NR }
/<h[1-3] class="S[hs]"/, /<\/h[1-3]>/ { heading = heading $0 }
/<\/h[1-3]>/ { add_entry(heading); heading = "" }
END {
    for (k = 1; k <= NR; k++) {
        print lines[k]
        if (k == end_of_name && NR >= LONG_PAGE_LINES)
            print "<nav class=\"contents\" aria-label=\"Contents\"><dl>\n" contents "</dl></nav>"
    }
}
