# awk -f additions.awk OLD NEW: fails unless NEW only adds to OLD. Both come from `describe` in tools/abi.
#
# Each line becomes a fact, such as "p2p_verdict.success at byte 8", with a value, such as its type. NEW must have each
# fact of OLD with the same value. A struct may grow only if it begins with the member `size`.

function attribute(name) {
    if (!match($0, " " name "='[^']*"))
        return ""
    return substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3)
}

function note(fact, value) {
    if (FNR == NR)
        old[fact] = value
    else
        new[fact] = value
}

function fail(text) {
    print text
    failed = 1
}

# Older applications leave struct padding uninitialised, and `size` cannot show that they lack a member placed there.
function check_new_member(name, offset) {
    if (!(type in can_grow))
        fail(type "." name " is new, but the struct has no member `size`: expected no change")
    else if (offset < old_size[type])
        fail(type "." name " at byte " offset " is within the recorded struct: expected byte " old_size[type] " or later")
}

/<class-decl / && !/is-declaration-only/ {
    type = attribute("name")
    if (FNR == NR)
        old_size[type] = attribute("size-in-bits") / 8
}
/<data-member / {
    offset = attribute("layout-offset-in-bits") / 8
    getline
    member = attribute("name")
    note(type "." member " at byte " offset, attribute("type-id"))
    if (FNR == NR && offset == 0 && member == "size")
        can_grow[type]
    if (FNR == NR)
        is_old[type, member]
    else if (type in old_size && !((type, member) in is_old))
        check_new_member(member, offset)
    next
}
/<enumerator name='P2P_/ { note(attribute("name"), attribute("value")) }
/<(var|typedef)-decl name='p2p_/ { note(attribute("name"), attribute("type-id")) }
/^#define/ { note($0, 1) }

END {
    for (fact in old)
        if (!(fact in new))
            fail(fact " is missing")
        else if (new[fact] != old[fact])
            fail(fact " has changed")
    exit failed
}
