/* What the claims of a signed token make of its caller, under each of the claim settings. */
#include "auth/token.h"

#include "wire/base64.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define TENANT       "7c9e6679-7425-40de-944b-e07fc1f90ae7"
#define COUNT(array) (sizeof(array) / sizeof *(array))

enum { OPERATOR = ROLE_ADMIN | ROLE_OPERATOR };

static struct settings settings;
static struct key_set keys;
static struct arena arena;
static struct token token;
static const char *header;

static int set_up(void **)
{
    settings = (struct settings){
#define FLAG(field, name, dflt, ...)   .field = (dflt),
#define NUMBER(field, name, dflt, ...) .field = (dflt),
#define TEXT(field, name, dflt, ...)   .field = (dflt),
#define SECRET(field, name, dflt, ...) .field = (dflt),
#include "base/settings.def"
    };
    settings.jwt_secret = "a secret for tests, which is long enough";
    header = "{\"alg\":\"HS256\",\"kid\":\"clé\"}";
    return key_set_load(&keys, &settings, NULL) ? 0 : -1;
}

static int tear_down(void **)
{
    key_set_free(&keys);
    arena_free(&arena);
    return 0;
}

/* Signs the members of an object, written with ' for ", and verifies the result into token. */
static enum token_verdict verify(const char *members)
{
    struct buf claims = {0}, text = {0}, mac = {0};
    buf_printf(&claims, "{%s}", members);
    for (size_t i = 0; i < claims.n; i++)
        if (claims.p[i] == '\'')
            claims.p[i] = '"';
    base64url_encode(slice_of(header), &text);
    buf_putc(&text, '.');
    base64url_encode(buf_slice(&claims), &text);
    assert_true(signature_mac(signature_algorithm(SLICE_LITERAL("HS256")), keys.keys[0].material,
                              buf_slice(&text), &mac));
    buf_putc(&text, '.');
    base64url_encode(buf_slice(&mac), &text);
    enum token_verdict verdict =
        token_verify(&settings, &keys, buf_slice(&text), 0, &arena, &token);
    buf_free(&claims);
    buf_free(&text);
    buf_free(&mac);
    return verdict;
}

static void expect(const char *members, enum token_verdict expected)
{
    enum token_verdict verdict = verify(members);
    if (verdict != expected)
        fail_msg("%s: %s", members, token_verdict_text(verdict));
}

static void expect_roles(const char *members, unsigned roles)
{
    expect(members, TOKEN_VALID);
    if (token.caller.roles != roles)
        fail_msg("%s: roles %u, expected %u", members, token.caller.roles, roles);
}

static void expect_tenant(const char *members, const char *tenant)
{
    expect(members, TOKEN_VALID);
    assert_string_equal(arena_cstr(&arena, token.caller.tenant), tenant);
}

static void reads_text_beyond_ascii(void **)
{
    static const char *const spellings[] = {"'sub':'José 😀','名':'é'",
                                            "'sub':'Jos\\u00e9 \\ud83d\\ude00'"};
    for (size_t i = 0; i < COUNT(spellings); i++) {
        expect(spellings[i], TOKEN_VALID);
        assert_true(slice_is(token.caller.subject, "José 😀"));
    }
}

static void refuses_what_is_not_json(void **)
{
    static const char *const broken[] = {"'a':'\xff'", "'a':1,", "/**/", "'a':TRUE", "}{", "'a"};
    for (size_t i = 0; i < COUNT(broken); i++)
        expect(broken[i], TOKEN_BAD_CLAIMS);
}

static void reads_every_escaped_character(void **)
{
    /* The low 16 bits of these characters look like a surrogate. */
    static const char *const spellings[][2] = {
        {"'sub':'\\ud836\\udc00'", "\U0001d800"},
        {"'sub':'\\ud837\\udfff'", "\U0001dfff"},
        {"'sub':'\\ud876\\udc00\\ud877\\udc00'", "\U0002d800\U0002dc00"},
    };
    for (size_t i = 0; i < COUNT(spellings); i++) {
        expect(spellings[i][0], TOKEN_VALID);
        assert_string_equal(arena_cstr(&arena, token.caller.subject), spellings[i][1]);
    }
}

static void refuses_a_lone_surrogate_where_it_counts(void **)
{
    settings.jwt_tenant_claim = "t";
    settings.jwt_role_admin = "\ufffd";
    expect("'t':'a\\ud800'", TOKEN_BAD_TENANT);
    expect("'sub':'\\udc00'", TOKEN_BAD_SUBJECT);
    expect("'queues':['\\ud800*']", TOKEN_BAD_QUEUES);
    expect_roles("'role':'\\ud800','name':'cut \\ud83d','\\ud800':1,'\\ud801':2", 0);
}

static void refuses_ambiguous_names(void **)
{
    static const char *const ambiguous[] = {
        "'role':'read-only','role\\u0000x':'admin'",
        "'role\\u0000':'admin'",
        "'role':'read-only','role':'admin'",
        "'role':null,'r\\u006fle':'admin'",
        "'m':[{'t':'a','t':'b'}]",
        "'exp':-100,'exp':100",
    };
    for (size_t i = 0; i < COUNT(ambiguous); i++)
        expect(ambiguous[i], TOKEN_BAD_CLAIMS);
    expect_roles("'roles':['read-only'],'roles':['read-only'],'a':null,'a':null", ROLE_READ_ONLY);
    expect_roles("'role':'admin\\u0000x'", 0);
}

static void refuses_an_ambiguous_header(void **)
{
    header = "{\"alg\":\"none\",\"alg\\u0000\":\"HS256\"}";
    expect("", TOKEN_BAD_HEADER);
    header = "{\"alg\":\"none\",\"alg\":\"HS256\"}";
    expect("", TOKEN_BAD_HEADER);
}

static void refuses_an_ambiguous_key_set(void **)
{
    struct err err;
    assert_true(key_set_update(&keys, SLICE_LITERAL("{\"keys\":[]}"), &err));
    assert_false(key_set_update(&keys, SLICE_LITERAL("{\"keys\\u0000\":[]}"), &err));
    assert_false(key_set_update(
        &keys, SLICE_LITERAL("{\"keys\":[{\"use\":\"enc\",\"use\":\"sig\"}]}"), &err));
}

static void reads_numbers_of_any_size(void **)
{
    expect("'exp':100000000000000000000,'id':1e999", TOKEN_VALID);
    assert_true(token.valid_until >= 1e20);
    expect("'exp':-100000000000000000000", TOKEN_EXPIRED);
    expect("'nbf':18446744073709551616", TOKEN_NOT_YET_VALID);
    expect("'exp':1e999", TOKEN_BAD_CLAIMS);
}

static void limits_the_depth(void **)
{
    static const char open[] = "[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[";
    static const char close[] = "]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]";
    char members[80];
    for (int arrays = 31; arrays <= 32; arrays++) {
        (void)snprintf(members, sizeof members, "'a':%.*s%.*s", arrays, open, arrays, close);
        expect(members, arrays == 31 ? TOKEN_VALID : TOKEN_BAD_CLAIMS);
    }
}

static void finds_nested_claims_and_prefers_the_exact_name(void **)
{
    settings.jwt_tenant_claim = "a.b.c";
    expect_tenant("'a':{'b':{'c':'deep'}}", "deep");
    expect_tenant("'a':{'b.c':'inner'}", "inner");
    expect_tenant("'a':{'b':{'c':'deep'}},'a.b':{'c':'outer'}", "outer");
    expect_tenant("'a':{'b':{'c':'deep'}},'a.b.c':'exact'", "exact");
    expect("'a':{'b':{'c':'deep'}},'a.b.c':null", TOKEN_BAD_TENANT);
}

static void refuses_an_unreadable_tenant(void **)
{
    static const char *const unreadable[] = {
        "'m':{'t':null}", "'m':{'t':7}",  "'m':{'t':{}}",          "'m':{'t':['a']}",
        "'m':{'t':true}", "'m':{'t':''}", "'m':{'t':'a\\u0000b'}",
    };
    static const char *const misplaced[] = {
        "'m':null", "'m':'a'",       "'m':[{'t':'a'}]",     "'t':'a'",
        "'t':null", "'n':{'t':'a'}", "'m':{'n':{'t':'a'}}",
    };
    settings.jwt_tenant_claim = "m.t";
    for (size_t i = 0; i < COUNT(unreadable); i++)
        expect(unreadable[i], TOKEN_BAD_TENANT);
    for (size_t i = 0; i < COUNT(misplaced); i++)
        expect(misplaced[i], TOKEN_MISPLACED_TENANT);
    settings.jwt_tenant_claim = "t";
    expect("'t':null", TOKEN_BAD_TENANT);
    expect("'m':{'t':'a'}", TOKEN_MISPLACED_TENANT);
    expect("'m':[{'t':'a'}]", TOKEN_MISPLACED_TENANT);
    expect("'m.t':'a'", TOKEN_MISPLACED_TENANT);
    expect_tenant("'t':'a','m':{'t':'b'}", "a");
}

static void decides_who_is_an_operator(void **)
{
    settings.jwt_tenant_claim = "m.t";
    expect_roles("'role':'admin'", ROLE_ADMIN);
    expect_roles("'role':'admin','m':{'t':'a'}", ROLE_ADMIN);
    expect_roles("'role':'operator','roles':['',null]", 0);
    settings.jwt_role_operator = "operator";
    expect_roles("'role':'admin'", ROLE_ADMIN);
    expect_roles("'role':'operator'", OPERATOR);
    expect_roles("'role':'operator','m':{}", OPERATOR);
    expect_roles("'role':'operator','m':{'t':'a'}", 0);
    expect("'role':'operator','m':{'t':null}", TOKEN_BAD_TENANT);
    settings.jwt_tenant_claim = "";
    expect_roles("'role':'admin'", ROLE_ADMIN);
    expect_roles("'role':'operator','':1", OPERATOR);
}

/* The expected ids are from Python's uuid.uuid5(). */
static void derives_tenant_ids(void **)
{
    settings.jwt_tenant_claim = "t";
    settings.jwt_tenant_from_name = true;
    expect_tenant("'t':'org_a1b2c3'", "26b74922-3c12-5774-8d8b-bd3c24459f33");
    expect_tenant("'t':'Caf\\u00e9'", "84d0e81e-45ce-561b-ac41-0fc1adeea068");
    expect_tenant("'t':'a\\ud876\\udc00'", "ccc696b2-1f6f-54dd-87f3-18f639b8a620");
    expect_tenant("'t':'a\\ud876\\udc01'", "c1f50abe-ee63-5607-bfc8-623ce00982cc");
    expect_tenant("'t':'" TENANT "'", TENANT);
    expect("'t':''", TOKEN_BAD_TENANT);
    expect("'t':7", TOKEN_BAD_TENANT);
}

static void never_takes_unreadable_queues_for_all(void **)
{
    expect("'m':{'queues':['a']}", TOKEN_MISPLACED_QUEUES);
    expect("'limits':{'queues':10},'resource_access':{'queues':{'roles':[]}}", TOKEN_VALID);
    assert_false(token.caller.confined);
    settings.jwt_queues_claim = "m.q";
    expect("'m':{'q':['a','b*']},'queues':7", TOKEN_VALID);
    assert_true(token.caller.confined && token.caller.grants.list[0].count == 2);
    expect("'m':{},'other':{'queues':['a']}", TOKEN_VALID);
    assert_false(token.caller.confined);
    expect("'m':{'q':null}", TOKEN_BAD_QUEUES);
    expect("'m':{'q':'a'}", TOKEN_BAD_QUEUES);
    expect("'m':null", TOKEN_MISPLACED_QUEUES);
    expect("'q':['a']", TOKEN_MISPLACED_QUEUES);
    expect("'queues':['a']", TOKEN_MISPLACED_QUEUES);
}

static void leaves_a_foreign_rate_alone_once_the_claim_is_renamed(void **)
{
    settings.jwt_rate_claim = "queen_rate";
    expect("'message_rate':'fast'", TOKEN_VALID);
    expect("'queen_rate':'600/m'", TOKEN_VALID);
    assert_true(token.caller.rate.count == 600 && token.caller.rate.seconds == 60);
}

static void grants_no_role_for_an_unreadable_claim(void **)
{
    settings.jwt_roles_array_claim = "m.roles";
    expect_roles("'m':{'roles':[7,'read-only']},'role':null", ROLE_READ_ONLY);
    expect_roles("'m':'admin','roles':['admin'],'n':{'role':'admin'}", 0);
    expect_roles("'m':{'roles':[['admin']]},'role':{'admin':true}", 0);
}

static void splits_only_scopes_at_spaces(void **)
{
    expect_roles("'role':'Billing admin','roles':['not admin'],'scope':'admin'", 0);
    settings.jwt_roles_claim = "scp";
    settings.jwt_roles_array_claim = "scope";
    expect_roles("'scp':' openid  read-only write-only '", ROLE_READ_ONLY | ROLE_WRITE_ONLY);
    expect_roles("'scope':'admins read-write','scp':['read-only']",
                 ROLE_READ_WRITE | ROLE_READ_ONLY);
}

static void accepts_several_names_for_a_role(void **)
{
    settings.jwt_role_read_only = ",one, Queue readers ,,three,";
    settings.jwt_role_write_only = "CN=Writers,OU=Groups";
    settings.jwt_role_read_write = "Sales, Europe";
    expect_roles("'role':'one'", ROLE_READ_ONLY);
    expect_roles("'role':'Queue readers'", ROLE_READ_ONLY);
    expect_roles("'roles':['three']", ROLE_READ_ONLY);
    expect_roles("'role':'CN=Writers,OU=Groups'", ROLE_WRITE_ONLY);
    expect_roles("'role':'Sales, Europe'", ROLE_READ_WRITE);
    expect_roles("'roles':['','Queue','one,three','OU=Groups','CN=Writers']", 0);
}

static void takes_the_client_id_only_without_an_audience(void **)
{
    expect("'aud':'other'", TOKEN_UNEXPECTED_AUDIENCE);
    settings.jwt_audience = "one,two";
    expect("'aud':['x','two']", TOKEN_VALID);
    expect("'client_id':'one'", TOKEN_VALID);
    expect("'client_id':'other'", TOKEN_BAD_AUDIENCE);
    expect("'client_id':'one','aud':'other'", TOKEN_BAD_AUDIENCE);
    expect("'client_id':'one','aud':null", TOKEN_BAD_AUDIENCE);
    expect("", TOKEN_BAD_AUDIENCE);
}

#define TOKEN_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TOKEN_TEST(reads_text_beyond_ascii),
        TOKEN_TEST(refuses_what_is_not_json),
        TOKEN_TEST(reads_every_escaped_character),
        TOKEN_TEST(refuses_a_lone_surrogate_where_it_counts),
        TOKEN_TEST(refuses_ambiguous_names),
        TOKEN_TEST(refuses_an_ambiguous_header),
        TOKEN_TEST(refuses_an_ambiguous_key_set),
        TOKEN_TEST(reads_numbers_of_any_size),
        TOKEN_TEST(limits_the_depth),
        TOKEN_TEST(finds_nested_claims_and_prefers_the_exact_name),
        TOKEN_TEST(refuses_an_unreadable_tenant),
        TOKEN_TEST(decides_who_is_an_operator),
        TOKEN_TEST(derives_tenant_ids),
        TOKEN_TEST(never_takes_unreadable_queues_for_all),
        TOKEN_TEST(leaves_a_foreign_rate_alone_once_the_claim_is_renamed),
        TOKEN_TEST(grants_no_role_for_an_unreadable_claim),
        TOKEN_TEST(splits_only_scopes_at_spaces),
        TOKEN_TEST(accepts_several_names_for_a_role),
        TOKEN_TEST(takes_the_client_id_only_without_an_audience),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
