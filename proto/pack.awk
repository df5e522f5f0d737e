# Usage: awk -f proto/pack.awk SCHEMA.pb-c.c > SCHEMA.pack.c
#
# Generates a size function and a pack function for each message of a schema. They call the helpers in
# mesh/wire/wire_pack.h.
# The input is the output of protoc-gen-c, whose descriptor tables have resolved types and are sorted by field number.
# See mesh/wire/wire.h.

BEGIN {
    # The supported field types, and their wire types.
    wire["uint32"] = wire["uint64"] = wire["bool"] = wire["enum"] = 0
    wire["fixed64"] = 1
    wire["string"] = wire["bytes"] = wire["message"] = 2
}

function fail(reason) {
    print FILENAME ": " reason > "/dev/stderr"
    failed = 1
    exit 1
}

# ---- generating code: `pass` is "size" or "pack", and `f` is the index of a field of the current message ----

# Returns the statement that adds a value to the size `n`, or that writes it in front of `p`.
function call(pass, helper, arguments) {
    if (pass == "size") return "n += mesh_wire_size_" helper "(" arguments ");"
    return "p = mesh_wire_pack_" helper "(p, " arguments ");"
}

function tag(f, wire_type) {
    return (number[f] * 8 + wire_type) "u"
}

# Returns the statement for one value of a field. Tag 0 stands for no tag.
function value_code(pass, f, tag_code, value) {
    if (type[f] == "uint32" || type[f] == "uint64") return call(pass, "varint", tag_code ", " value)
    if (type[f] == "bool") return call(pass, "varint", tag_code ", " value " != 0")
    if (type[f] == "enum") return call(pass, "varint", tag_code ", (uint64_t)(int32_t)" value)
    return call(pass, type[f], tag_code ", " value)
}

# proto3 omits a singular field that has its default value.
function singular_code(pass, f,    value, present) {
    value = present = "m->" member[f]
    if (type[f] == "string") present = value " && " value "[0]"
    if (type[f] == "bytes") present = value ".len"
    return "if (" present ") " value_code(pass, f, tag(f, wire[type[f]]), value)
}

# The elements of a packed field have no tags. They share one tag and one length.
function repeated_code(pass, f,    count, loop, start, size) {
    count = "m->" quantifier[f]
    loop = "for (size_t i = " count "; i-- > 0;) "
    loop = loop value_code(pass, f, packed[f] ? "0" : tag(f, wire[type[f]]), "m->" member[f] "[i]")
    if (!packed[f]) return loop
    start = pass == "size" ? "size_t before = n;" : "uint8_t *end = p;"
    size = pass == "size" ? "n - before" : "(size_t)(end - p)"
    return "if (" count ") { " start " " loop " " call(pass, "length", tag(f, 2) ", " size) " }"
}

# Prints the fields from last to first, because messages are packed backward. Neighboring members of a oneof share a
# switch.
function print_fields(pass,    f) {
    for (f = fields; f >= 1; f--) {
        if (oneof[f] == "") {
            print "    " (label[f] == "repeated" ? repeated_code(pass, f) : singular_code(pass, f))
            continue
        }
        if (f == fields || oneof[f + 1] != oneof[f]) print "    switch ((uint32_t)m->" oneof[f] ") {"
        print "    case " number[f] ": " singular_code(pass, f) " break;"
        if (f == 1 || oneof[f - 1] != oneof[f]) print "    }"
    }
}

function print_message(name, struct) {
    print "\nstatic size_t size_" name "(const void *message)\n{"
    print "    const " struct " *m = message;"
    print "    size_t n = 0;"
    print_fields("size")
    print "    return n;\n}"

    print "\nstatic uint8_t *pack_" name "(uint8_t *p, const void *message)\n{"
    print "    const " struct " *m = message;"
    print_fields("pack")
    print "    return p;\n}"
}

# ---- reading the descriptors ----

# Reads the next line of an initializer, and returns its value without a comment, a trailing comma and quotes.
function next_value(    line) {
    if ((getline line) <= 0) fail("a descriptor is incomplete")
    sub(/\/\*.*/, "", line)
    gsub(/[ "]/, "", line)
    sub(/,$/, "", line)
    return line
}

# Turns PROTOBUF_C_TYPE_BOOL into "bool".
function constant_name(text) {
    sub(/.*_/, "", text)
    return tolower(text)
}

# Turns offsetof(Struct,member) into "member".
function member_name(text) {
    gsub(/.*,|\)/, "", text)
    return text
}

# Reads the initializer of a ProtobufCFieldDescriptor.
function read_field(f,    name, flags) {
    name = next_value()
    number[f] = next_value()
    label[f] = constant_name(next_value())
    type[f] = constant_name(next_value())
    quantifier[f] = member_name(next_value())
    member[f] = member_name(next_value())
    next_value() # the descriptor of a message or an enum
    next_value() # the default value
    flags = next_value()
    packed[f] = flags ~ /PACKED/
    oneof[f] = flags ~ /ONEOF/ ? quantifier[f] : ""

    if (!(type[f] in wire)) fail("field " name " has the unsupported type " type[f])
    if (label[f] != "none" && label[f] != "repeated") fail("field " name " has the unsupported label " label[f])
    if (oneof[f] != "" && type[f] != "message") fail("field " name " is in a oneof, so it must be a message")
}

FNR == 1 {
    source = FILENAME
    sub(/.*\//, "", source)
    print "/* Generated by proto/pack.awk. Do not edit. */"
    print "#include \"" source "\""
    print "#include \"mesh/wire/wire_pack.h\""
}

# The table of a message's fields comes before the message's descriptor. A message without fields has no table.
/^static const ProtobufCFieldDescriptor / { in_table = 1 }
in_table && /^  [{]/ { read_field(++fields) }
/^};/ { in_table = 0 }

/^const ProtobufCMessageDescriptor / {
    name = $3
    sub(/__descriptor$/, "", name)
    messages[++message_count] = name
    for (i = 0; i < 4; i++) next_value() # the brace, the magic number, the full name and the short name
    struct = next_value()
    for (i = 0; i < 2; i++) next_value() # the package and the size
    if (next_value() + 0 != fields + 0) fail("cannot read the fields of " struct)
    print_message(name, struct)
    fields = 0
}

END {
    if (failed) exit 1
    if (message_count == 0) fail("found no message descriptors")
    table = source
    sub(/\..*/, "__packers", table)
    print "\nconst mesh_wire_packer " table "[] = {"
    for (i = 1; i <= message_count; i++) {
        print "    { &" messages[i] "__descriptor, size_" messages[i] ", pack_" messages[i] " },"
    }
    print "    { NULL, NULL, NULL },\n};"
    print "\n__attribute__((constructor)) static void register_packers(void)\n{"
    print "    mesh_wire_pack_register(" table ");\n}"
}
