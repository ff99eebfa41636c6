# awk -f padding.awk OLD NEW: fails if a struct in a record of abidw has a new member within its old size.
# Older programs do not set such bytes, and the member `size` does not show that they lack the member.

function attribute(name) {
    if (!match($0, " " name "='[^']*"))
        return ""
    return substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3)
}

/<class-decl / {
    type = attribute("name")
    if (FNR == NR)
        old_size[type] = attribute("size-in-bits") / 8
}
/<data-member / {
    offset = attribute("layout-offset-in-bits") / 8
    getline
    if (FNR == NR)
        is_old[type, offset] = is_old[type, attribute("name")] = 1
    else if (offset < old_size[type] && !is_old[type, offset] && !is_old[type, attribute("name")]) {
        printf "%s.%s at byte %d is in the padding of the recorded struct: expected byte %d or later\n", type,
            attribute("name"), offset, old_size[type]
        failed = 1
    }
}
END { exit failed }
