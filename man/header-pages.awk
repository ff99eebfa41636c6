# awk -v folder=FOLDER -f header-pages.awk libp2popt.3 HEADER...
#
# Writes a manual page for each public function and type, and one for each header with its constants and its index.
# libp2popt.3 gives the date. CONTRIBUTING.md describes the form of the comments. A function without a comment gets
# no page, so that tests/packaging/installed.sh fails.

# ---- reading. Each function reads further lines until its construct ends

function trim(s) {
    gsub(/^[ \n]+|[ \n]+$/, "", s)
    return s
}

function squeeze(s) {
    gsub(/[ \n]+/, " ", s)
    return trim(s)
}

function read_until(text, end) {
    while (text !~ end && (getline) > 0)
        text = text "\n" $0
    return text
}

# Returns the text of a comment without its stars. Lines keep their indentation.
function read_comment(text) {
    text = read_until(text, "\\*/")
    sub(/^ *\/\*\*?/, "", text)
    sub(/\*\/.*/, "", text)
    gsub(/\n *\* ?/, "\n", text)
    return trim(text)
}

function add(kind_, name_, code_) {
    kind[++count] = kind_
    name[count] = name_
    code[count] = code_
    doc[count] = comment
    header_of[count] = header
    group_of[count] = group
    if (name_ != "")
        page[name_] = count
    comment = ""
}

function name_before(text, end) {
    match(text, "p2p_[a-z0-9_]+" end)
    return substr(text, RSTART, RLENGTH - 1)
}

function read_function(    text) {
    text = squeeze(read_until($0, "[;{]"))
    sub(/^P2P_API /, "", text)
    sub(/( P2P_PRINTF\([^)]*\))? ?[;{]$/, "", text)
    if (comment != "")
        add("function", name_before(text, "[(]"), text)
    else
        print FILENAME ":" FNR ": " name_before(text, "[(]") " has no comment, and gets no manual page" | "cat >&2"
}

function add_member(declaration, text) {
    sub(/[,;]$/, "", declaration)
    member[count, ++members[count]] = declaration
    member_doc[count, members[count]] = text
}

# A comment belongs to the member in its line, or else to the next member.
function read_members(    before, text, at) {
    while ((getline) > 0 && !/^}/) {
        if (/^ *\/\*/)
            before = before (before != "" ? "\n\n" : "") read_comment($0)
        else if (NF > 0 && !/^#/) {
            text = code[count] ~ /enum/ ? $0 : read_until($0, ";")
            if ((at = index(text, "/*")) > 0) {
                before = before (before != "" ? "\n\n" : "") read_comment(substr(text, at))
                text = substr(text, 1, at - 1)
            }
            add_member(squeeze(text), before)
            before = ""
        }
    }
}

function read_type(    is_named) {
    is_named = /^typedef/
    add(is_named ? "type" : "constants", "", squeeze(read_until($0, "[;{]")))
    if (code[count] ~ /[{]$/) {
        read_members()
        code[count] = code[count] " ... " $0
    }
    if (is_named) {
        name[count] = name_before(code[count], code[count] ~ /[)];$/ ? "[(]" : ";")
        page[name[count]] = count
    }
}

function read_macro(    text) {
    text = read_until($0, "[^\\\\]$")
    gsub(/ *\\\n/, "\n", text)
    add("constants", "", text)
}

# ---- text as mdoc

function put(line) {
    print line > file
}

function escape(s) {
    gsub(/\\/, "\\e", s)
    gsub(/"/, "\\(dq", s)
    gsub(/'/, "\\(aq", s)
    gsub(/\^/, "\\(ha", s)
    gsub(/-/, "\\-", s)
    return s
}

# The pages that a text names appear under SEE ALSO.
function note_links(s,    word) {
    while (match(s, /p2p_[a-z0-9_]+|p2popt[-a-z]*\([157]\)/)) {
        word = substr(s, RSTART, RLENGTH)
        s = substr(s, RSTART + RLENGTH)
        if (word in page)
            link(word, 3)
        else if (word ~ /^p2popt/)
            link(substr(word, 1, length(word) - 3), substr(word, length(word) - 1, 1))
    }
}

function link(target, section) {
    if (target != title)
        links[section " " target]
}

# Each sentence begins a line, and names are bold.
function put_text(s,    n) {
    note_links(s)
    s = escape(squeeze(s))
    while (sub(/`/, "\\fI", s))
        sub(/`/, "\\fR", s)
    gsub(/(p2p|P2P)_[A-Za-z0-9_]+/, "\\%\\fB&\\fR", s)
    for (; (n = index(s, ". ")) > 0; s = substr(s, n + 2))
        put("\\&" substr(s, 1, n))
    put("\\&" s)
}

function put_literal(s,    n, i, lines) {
    note_links(s)
    n = split(s, lines, "\n")
    put(".Bd -literal")
    for (i = 1; i <= n; i++)
        put("\\&" escape(lines[i]))
    put(".Ed")
}

# An indented paragraph is a table or a formula.
function put_paragraphs(text,    n, i, parts) {
    n = split(text, parts, /\n\n+/)
    for (i = 1; i <= n; i++) {
        if (parts[i] ~ /^    /) {
            put_literal(parts[i])
            continue
        }
        if (i > 1)
            put(".Pp")
        put_text(parts[i])
    }
}

# Returns the length of the text before the first separator outside of parentheses and quotes.
function length_before(s, separator,    i, c, depth, quoted) {
    for (i = 1; i <= length(s); i++) {
        c = substr(s, i, 1)
        depth += (c == "(" || c == "[") - (c == ")" || c == "]")
        quoted = c == "\"" ? !quoted : quoted
        if (depth == 0 && !quoted && substr(s, i) ~ "^" separator)
            break
    }
    return i - 1
}

# The first sentence, or its first clause if it is long.
function summary(text,    n) {
    sub(/\n\n.*/, "", text)
    sub(/\n@.*/, "", text)
    text = squeeze(text)
    gsub(/`/, "", text)
    gsub(/ \.\. /, " to ", text)
    text = substr(text, 1, length_before(text, "[.;]( |$)"))
    if (length(text) > 70 && (n = length_before(text, ": ")) >= 22)
        text = substr(text, 1, n)
    return text
}

function summary_of(i) {
    return doc[i] != "" ? summary(doc[i]) : "A type of " header_of[i]
}

# ---- parts of pages

function header_page(path) {
    sub(/\/(unstable\/)?/, "-", path)
    return path
}

function begin_page(title_, about, path) {
    title = title_
    file = folder "/" title ".3"
    split("", links)
    put(".\\\" Generated from the comments of " path ".")
    put(date "\n.Dt " toupper(title) " 3\n.Os\n.Sh NAME\n.Nm " title "\n.Nd " escape(about))
    put(".Sh LIBRARY\n.Ql cc program.c $(pkg-config --cflags --libs p2popt)\n.Sh SYNOPSIS")
    put(".In " (path in included_by ? included_by[path] : "p2popt.h"))
    link("libp2popt", 3)
    link(header_page(path), 3)
}

function end_page(    n, i, key, sorted, words) {
    for (key in links) {
        for (i = ++n; i > 1 && sorted[i - 1] > key; i--)
            sorted[i] = sorted[i - 1]
        sorted[i] = key
    }
    put(".Sh SEE ALSO")
    for (i = 1; i <= n; i++) {
        split(sorted[i], words, " ")
        put(".Xr " words[2] " " words[1] (i < n ? " ," : ""))
    }
    close(file)
}

function put_prototype(i,    at, rest, n) {
    note_links(code[i])
    at = index(code[i], name[i] "(")
    put(".Ft \"" trim(substr(code[i], 1, at - 1)) "\"\n.Fo " name[i])
    rest = substr(code[i], at + length(name[i]) + 1)
    sub(/\);?$/, "", rest)
    for (; rest != ""; rest = substr(rest, n + 3))
        put(".Fa \"" substr(rest, 1, n = length_before(rest, ", ")) "\"")
    put(".Fc")
}

function put_members(i,    m) {
    if (!members[i])
        return
    put(".Bl -tag -width 4n")
    for (m = 1; m <= members[i]; m++) {
        note_links(member[i, m])
        put(".It Sy \"" escape(member[i, m]) "\"")
        put_paragraphs(member_doc[i, m])
    }
    put(".El")
}

# Sets prose, result and parameter[1 .. parameters]. An indented line continues the tag before it.
function split_tags(text,    n, i, lines, tag) {
    prose = result = ""
    parameters = 0
    n = split(text, lines, "\n")
    for (i = 1; i <= n; i++) {
        if (sub(/^@param +/, "", lines[i]))
            parameter[tag = ++parameters] = lines[i]
        else if (sub(/^@return +/, "", lines[i])) {
            tag = "return"
            result = lines[i]
        } else if (tag == "" || lines[i] !~ /^ /) {
            prose = prose (tag != "" ? "\n" : "") lines[i] "\n"
            tag = ""
        } else if (tag == "return")
            result = result " " lines[i]
        else
            parameter[tag] = parameter[tag] " " lines[i]
    }
    prose = trim(prose)
}

function put_parameters(    p) {
    if (!parameters)
        return
    put(".Bl -tag -width 10n")
    for (p = 1; p <= parameters; p++) {
        match(parameter[p], /^([a-z0-9_]+, )*[^ ]+/)
        put(".It Em \"" substr(parameter[p], 1, RLENGTH) "\"")
        put_text(substr(parameter[p], RLENGTH + 1))
    }
    put(".El")
}

# Each status begins a line.
function put_result(i,    n) {
    if (result == "" && code[i] !~ /^p2p_status /)
        return
    put(".Sh RETURN VALUES")
    for (result = squeeze(result); result != ""; result = substr(result, n + 3)) {
        put_text(substr(result, 1, 1 + (n = length_before(result, "[.;] P2P_"))))
        if (n + 3 <= length(result))
            put(".br")
    }
    if (code[i] ~ /^p2p_status /) {
        if (n)
            put(".Pp")
        put_text((n ? "" : "Success is P2P_OK. ") "After a failure, p2p_last_error returns the message.")
    }
}

# ---- pages

function write_declaration(i,    j) {
    begin_page(name[i], summary_of(i), header_of[i])
    if (kind[i] == "function" || code[i] ~ /[)];$/)
        put_prototype(i)
    else
        put(".Pp\n.Li \"" escape(code[i]) "\"")
    split_tags(doc[i])
    put(".Sh DESCRIPTION")
    put_paragraphs(prose != "" ? prose : summary_of(i) ".")
    put_parameters()
    put_members(i)
    if (kind[i] == "function" && group_of[i] ~ /\. /) {
        put(".Ss Rules for this group of functions")
        put_text(substr(group_of[i], index(group_of[i], ". ") + 2))
    }
    put_result(i)
    for (j = 1; j <= count && kind[i] == "type"; j++)
        if (kind[j] == "function" && header_of[j] == header_of[i] && code[j] ~ name[i] "[ )]")
            link(name[j], 3)
    end_page()
}

function put_entry(i) {
    if (kind[i] == "constants") {
        if (doc[i] != "") {
            put(".Pp")
            put_paragraphs(doc[i])
        }
        if (members[i])
            put_members(i)
        else
            put_literal(code[i])
    } else if (kind[i] == "remark") {
        put(".Pp")
        put_paragraphs(code[i])
    } else
        put(".Bl -tag -width 4n\n.It Xr " name[i] " 3\n\\&" escape(summary_of(i)) "\n.El")
}

function write_header(path,    i, group, n) {
    begin_page(header_page(path), summary(intro[path]), path)
    put(".Sh DESCRIPTION")
    put_paragraphs(intro[path])
    for (i = 1; i <= count; i++) {
        if (header_of[i] != path)
            continue
        if (group_of[i] != group) {
            group = group_of[i]
            n = length_before(group, "\\. ")
            put(".Ss \"" toupper(substr(group, 1, 1)) escape(substr(group, 2, n - 1)) "\"")
            put_paragraphs(substr(group, n + 3))
        }
        put_entry(i)
    }
    end_page()
}

FILENAME !~ /\.h$/ {
    if (/^\.Dd /)
        date = $0
    next
}
FNR == 1 {
    header = FILENAME
    sub(/.*include\//, "", header)
    if (header ~ /unstable/)
        included_by[header] = header
    intro[header] = read_comment($0)
    comment = group = ""
    next
}
# The header of an audience includes p2popt.h, and then its parts.
/^#include <p2popt.h>/ { included_by[header] = header; next }
/^#include <p2popt\// && header in included_by && included_by[header] == header && header !~ /unstable/ { included_by[substr($2, 2, length($2) - 2)] = header; next }
/^\/\*\*/ { comment = read_comment($0); next }
/^\/\* ---- / { group = squeeze(substr(read_comment($0), 6)); next }
/^\/\*/ { add("remark", "", read_comment($0)); next }
/^(P2P_API|static inline) / { read_function(); next }
/^(typedef|enum) / { read_type(); next }
/^#define (P2P|p2p)_/ && !/^#define P2P_(API|PRINTF)/ { read_macro(); next }
{ comment = "" }

END {
    for (i = 1; i <= count; i++)
        if (name[i] != "")
            write_declaration(i)
    for (header in intro)
        write_header(header)
}
