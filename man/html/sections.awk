# Prints [page, anchor, title, text] in JavaScript for each section of a page of mandoc. HTML entities remain.
function quoted(text) {
    gsub(/\\/, "\\&#92;", text)
    gsub(/"/, "\\&quot;", text)
    gsub(/[ \t\n]+/, " ", text)
    return "\"" text "\""
}
function finish() {
    if (anchor != "" && anchor != "SEE-ALSO")
        print "[" quoted(page) "," quoted(anchor) "," quoted(title) "," quoted(body) "],"
    anchor = title = body = ""
}
BEGIN { RS = "<" }
/^h[1-3] class="S[hs]"/ {
    finish()
    heading = 1
    if (match($0, /id="[^"]*"/))
        anchor = substr($0, RSTART + 4, RLENGTH - 5)
}
/^nav class="contents"/, /^\/nav>/ { next }
/^\/h[1-3]>/ { heading = 0 }
{ sub(/^[^>]*>/, "") }
heading { title = title $0 }
!heading { body = body $0 }
END { finish() }
