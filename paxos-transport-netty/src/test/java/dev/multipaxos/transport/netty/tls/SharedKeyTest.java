package dev.multipaxos.transport.netty.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.transport.netty.Tls;
import dev.multipaxos.transport.netty.tls.DerivedIdentity.Role;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the derivation of keys, the parsers of secrets and tokens, and whom a key trusts. */
class SharedKeyTest {
    private static final String SECRET = "0123456789abcdefghijklmnopqrstuv";
    private static final String OTHER = "another-secret-of-more-than-32-characters";

    /** The token of billing. Its keys were computed with OpenSSL, as SECURITY.md describes them. */
    private static final String TOKEN = "paxos1.client.billing."
            + "9RMfHPT7YuJEsfnb28XtdBLoUjyDis5JSJKso6vxnNks_QK6TTZpcACQJyXodSCSbIO5J7l2RiA3XVjWPDKH5kpkNuI";

    private static final HexFormat HEX = HexFormat.of();

    @ParameterizedTest
    @CsvSource({
        "9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60,"
                + "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a",
        "4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb,"
                + "3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c",
        "c5aa8df43f9f837bedb7442f31dcb7b166d38535076f094b85ce3a2e0b4458f7,"
                + "fc51cd8e6218a1a38da47ed00230f0580816ed13ba3303ac5deb911548908025"
    })
    void the_public_keys_are_those_of_rfc_8032(String seed, String expected) {
        assertThat(Ed25519.bytes(Ed25519.keys(HEX.parseHex(seed)).getPublic())).isEqualTo(HEX.parseHex(expected));
    }

    @Test
    void the_keys_and_tokens_of_a_secret_never_change() {
        assertThat(HEX.formatHex(Secret.parse(SECRET).getFirst().seed()))
                .isEqualTo("d83679b68a00da79ff22c72b931ed1eba4fe87ddb30c4c9af3991d20334e538f");
        assertThat(Tls.secret(SECRET).clientToken("billing")).isEqualTo(TOKEN);
    }

    @ParameterizedTest
    @ValueSource(strings = {"%s\n", "%s\r\n\r\n", "\uFEFF%s", " \t%s ", "%s,"})
    void what_a_file_adds_to_a_secret_or_token_is_ignored(String form) {
        assertThat(Tls.secret(form.replace("%s", SECRET)).clientToken("billing"))
                .isEqualTo(TOKEN);
        assertThat(Token.parse(form.replace("%s", TOKEN))).map(Token::text).containsExactly(TOKEN);
    }

    @Test
    void a_list_of_secrets_gives_a_list_of_tokens_in_the_same_order() {
        String tokens = Tls.secret(OTHER).clientToken("billing") + "," + TOKEN;
        assertThat(Tls.secret(OTHER + "\n" + SECRET).clientToken("billing")).isEqualTo(tokens);
        assertThat(Tls.secret(OTHER + ", " + SECRET).clientToken("billing")).isEqualTo(tokens);
    }

    @Test
    void a_bad_secret_is_refused_with_its_cause_and_without_its_text() {
        assertThatIllegalArgumentException().isThrownBy(() -> Tls.secret(null)).withMessageContaining("is not set");
        refusesSecret(" \n", "is empty");
        refusesSecret(SECRET.substring(1) + "\n", "too short: it needs at least 32 characters");
        refusesSecret(SECRET + ",hunter2", "secret 2 of 2 (commas and line ends separate secrets) is too short");
        refusesSecret(TOKEN, "is a token");
        refusesSecret('"' + TOKEN + '"', "is a token");
        refusesSecret("${THE_SECRET_OF_THE_CLUSTER_OF_ORDERS}", "is a placeholder");
        refusesSecret("\uFFFD".repeat(40), "was not decoded correctly");
    }

    private static void refusesSecret(String text, String cause) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Tls.secret(text))
                .withMessageContaining(cause)
                .withMessageNotContainingAny(text, SECRET.substring(1), "hunter2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a pass phrase of several words is fine", "$tarts-with-a-dollar-and-has-${braces}-inside"})
    void an_unusual_secret_is_accepted(String secret) {
        assertThat(Token.parse(Tls.secret(secret).clientToken("a"))).hasSize(1);
    }

    @Test
    void the_secret_is_refused_as_a_token_without_being_shown() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Tls.token(SECRET))
                .withMessageContaining("paxos token NAME")
                .withMessageNotContaining(SECRET);
    }

    @Test
    void every_truncation_of_a_token_and_every_change_of_one_character_is_refused() {
        for (int at = Token.PREFIX.length(); at < TOKEN.length(); at++) {
            String head = TOKEN.substring(0, at);
            String changed = head + (TOKEN.charAt(at) == 'a' ? 'b' : 'a') + TOKEN.substring(at + 1);
            for (String text : List.of(head, changed)) {
                assertThatIllegalArgumentException()
                        .isThrownBy(() -> Tls.token(text))
                        .withMessageContaining("incomplete or was changed");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "Billing", "node/1", "a,O=b", "a b"})
    void a_name_outside_the_alphabet_gets_no_token(String name) {
        assertThatIllegalArgumentException().isThrownBy(() -> Tls.secret(SECRET).clientToken(name));
    }

    @Test
    void a_token_creates_no_tokens() {
        assertThatIllegalStateException().isThrownBy(() -> Tls.token(TOKEN).operatorToken("billing"));
    }

    @Test
    void the_key_of_a_token_proves_only_its_own_name_and_role() throws GeneralSecurityException {
        Token token = Token.parse(TOKEN).getFirst();
        SharedKeyTrustManager member = new SharedKeyTrustManager(Secret.parse(SECRET));
        member.checkClientTrusted(claiming(token.identity(), token), "EdDSA");

        for (DerivedIdentity other : List.of(
                DerivedIdentity.MEMBER,
                new DerivedIdentity(Role.CLIENT, "shop"),
                new DerivedIdentity(Role.OPERATOR, "billing"))) {
            assertThatThrownBy(() -> member.checkClientTrusted(claiming(other, token), "EdDSA"))
                    .hasMessageContaining("secret");
        }
    }

    @Test
    void the_owner_of_a_token_is_trusted_as_a_server_by_nobody() {
        Token token = Token.parse(TOKEN).getFirst();
        for (List<? extends SharedKey> keys : List.of(Secret.parse(SECRET), List.of(token))) {
            for (DerivedIdentity claim : List.of(token.identity(), DerivedIdentity.MEMBER)) {
                assertThatThrownBy(() ->
                                new SharedKeyTrustManager(keys).checkServerTrusted(claiming(claim, token), "EdDSA"))
                        .isInstanceOf(CertificateException.class);
            }
        }
    }

    private static X509Certificate[] claiming(DerivedIdentity identity, SharedKey key) throws GeneralSecurityException {
        return new X509Certificate[] {DerivedCertificate.create(identity, Ed25519.keys(key.seed()))};
    }
}
