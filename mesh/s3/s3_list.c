/* Extracts the few elements of S3 responses that parley needs. */
#include "mesh/s3/s3_list.h"

#include <stdio.h>
#include <stdlib.h>

#include "mesh/base/num.h"

static const char *find(mesh_slice xml, const char *word)
{
    return xml.size > 0 ? memmem(xml.data, xml.size, word, strlen(word)) : NULL;
}

/* Decodes the XML entity that follows "&" and writes it to *to as UTF-8. Returns the number of bytes consumed, or 0 if
 * the entity is invalid. */
static size_t decode(const char *text, size_t size, char **to)
{
    static const struct {
        const char *word;
        char is;
    } NAMED[] = { { "amp;", '&' }, { "lt;", '<' }, { "gt;", '>' }, { "quot;", '"' }, { "apos;", '\'' } };
    for (size_t i = 0; i < sizeof NAMED / sizeof *NAMED; i++) {
        size_t n = strlen(NAMED[i].word);
        if (size >= n && memcmp(text, NAMED[i].word, n) == 0) {
            *(*to)++ = NAMED[i].is;
            return n;
        }
    }
    static const uint8_t FIRST[] = { 0, 0xc0, 0xe0, 0xf0 }; /* UTF-8 lead byte, by number of continuation bytes */
    char number[12];
    char *end = number;
    snprintf(number, sizeof number, "%.*s", (int)mesh_min(size, sizeof number - 1), text);
    bool is_hex = strncmp(number, "#x", 2) == 0;
    unsigned long c = number[0] == '#' ? strtoul(number + (is_hex ? 2 : 1), &end, is_hex ? 16 : 10) : 0;
    if (*end != ';' || c == 0 || c > 0x10ffff) {
        return 0;
    }
    int more = c < 0x80 ? 0 : c < 0x800 ? 1 : c < 0x10000 ? 2 : 3;
    *(*to)++ = (char)(FIRST[more] | c >> 6 * more);
    for (int i = more - 1; i >= 0; i--) {
        *(*to)++ = (char)(0x80 | (c >> 6 * i & 0x3f));
    }
    return (size_t)(end + 1 - number);
}

/* Consumes the next XML element between the tags `begin` and `end`, and decodes its text. Text that does not fit is
 * truncated. */
static bool read_element(mesh_slice *xml, const char *begin, const char *end, char *text, size_t size)
{
    const char *from = find(*xml, begin);
    if (from == NULL) {
        return false;
    }
    from += strlen(begin);
    mesh_slice rest = { (const uint8_t *)from, xml->size - (size_t)(from - (const char *)xml->data) };
    const char *to = find(rest, end);
    if (to == NULL) {
        return false;
    }
    char *put = text;
    /* leave room for one more character, which has up to 4 bytes */
    while (from < to && (size_t)(put - text) < size - 4) {
        size_t n = *from == '&' ? decode(from + 1, (size_t)(to - from) - 1, &put) : 0;
        if (n == 0) {
            *put++ = *from;
        }
        from += 1 + n;
    }
    *put = '\0';
    *xml = (mesh_slice){ (const uint8_t *)to, rest.size - (size_t)(to - (const char *)rest.data) };
    return true;
}

/* The bucket may also contain objects of other applications, with any characters in their names. Their XML escapes must
 * be decoded correctly too, because any name can become the cursor from which the next listing continues. */
bool mesh_s3_list_next(mesh_slice *xml, char name[MESH_S3_NAME_SIZE])
{
    return read_element(xml, "<Key>", "</Key>", name, MESH_S3_NAME_SIZE);
}

bool mesh_s3_list_next_sized(mesh_slice *xml, char name[MESH_S3_NAME_SIZE], uint64_t *size)
{
    const char *end = find(*xml, "</Contents>");
    if (end == NULL) {
        return false;
    }
    /* Services order the elements of an object differently, so search all of it for each. */
    size_t n = (size_t)(end - (const char *)xml->data) + strlen("</Contents>");
    mesh_slice for_name = { xml->data, n }, for_size = for_name;
    char digits[32] = "";
    name[0] = '\0';
    (void)mesh_s3_list_next(&for_name, name);
    (void)read_element(&for_size, "<Size>", "</Size>", digits, sizeof digits);
    *size = strtoull(digits, NULL, 10);
    *xml = (mesh_slice){ xml->data + n, xml->size - n };
    return true;
}

void mesh_s3_list_element(mesh_slice xml, const char *name, char *text, size_t size)
{
    char begin[64], end[64];
    snprintf(begin, sizeof begin, "<%s>", name);
    snprintf(end, sizeof end, "</%s>", name);
    text[0] = '\0';
    (void)read_element(&xml, begin, end, text, size);
}

void mesh_s3_list_token(mesh_slice xml, char token[MESH_S3_LIST_TOKEN_SIZE])
{
    mesh_s3_list_element(xml, "NextContinuationToken", token, MESH_S3_LIST_TOKEN_SIZE);
}

bool mesh_s3_list_is_complete(mesh_slice xml)
{
    /* this prefix matches the closing root tag: ListBucketResult, or ListBucketV2Result in some services */
    return find(xml, "</ListBucket") != NULL;
}

bool mesh_s3_list_is_multipart_result(mesh_slice xml)
{
    return find(xml, "</InitiateMultipartUploadResult>") != NULL || find(xml, "</ListPartsResult>") != NULL ||
           find(xml, "</CompleteMultipartUploadResult>") != NULL;
}

bool mesh_s3_list_next_part(mesh_slice *xml, mesh_slice *part)
{
    const char *end = find(*xml, "</Part>");
    if (end == NULL) {
        return false;
    }
    *part = (mesh_slice){ xml->data, (size_t)(end - (const char *)xml->data) + strlen("</Part>") };
    *xml = (mesh_slice){ xml->data + part->size, xml->size - part->size };
    return true;
}

bool mesh_s3_list_is_truncated(mesh_slice xml)
{
    return find(xml, "<IsTruncated>true</IsTruncated>") != NULL;
}

const char *mesh_s3_list_error(mesh_slice xml, char code[MESH_S3_LIST_ERROR_SIZE])
{
    mesh_s3_list_element(xml, "Code", code, MESH_S3_LIST_ERROR_SIZE);
    /* The code ends up in logs and on terminals. */
    code[strspn(code, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789")] = '\0';
    return code;
}
