package dev.multipaxos.transport.netty.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CertificateNamesTest {

    private static final Authority AUTHORITY = new Authority("authority");
    private static final AcceptedNames ACCEPTED = AcceptedNames.NONE
            .withMembers(List.of("meta-*.prod.svc", "*.meta.svc", "spiffe://example.org/ns/*/sa/meta"))
            .withClients(List.of("app.test.svc", "*.prod.svc", "*", "spiffe://*.org/sa/*"));

    private static CertificateNames names(String alternatives, String cluster) {
        return CertificateNames.of(
                AUTHORITY.signAs("test", alternatives.split(" ", -1)).certificate(), cluster, ACCEPTED);
    }

    @ParameterizedTest
    @CsvSource({
        "DNS:META-0.prod.svc, node/meta-0.prod.svc",
        "DNS:meta.prod.svc DNS:meta-1.prod.svc, node/meta-1.prod.svc",
        "DNS:*.meta.svc, node/*.meta.svc",
        "spiffe://example.org/ns/a.b/sa/meta, node/spiffe://example.org/ns/a.b/sa/meta"
    })
    void a_member_name_authenticates_any_node(String alternatives, String caller) {
        CertificateNames names = names(alternatives, "");
        assertThat(names.identityProblem()).isNull();
        assertThat(names.noNode()).isNull();
        assertThat(names.problem(7)).isNull();
        assertThat(names.client()).isEqualTo(caller);
    }

    @ParameterizedTest
    @CsvSource({
        "DNS:app.prod.svc DNS:app.test.svc, app.test.svc",
        "DNS:*.prod.svc, *.prod.svc",
        "spiffe://example.org/sa/app, spiffe://example.org/sa/app",
        "DNS:meta-0.prod.svc multipaxos://orders/client/billing, billing"
    })
    void a_client_name_authenticates_no_node(String alternatives, String caller) {
        CertificateNames names = names(alternatives, "orders");
        assertThat(names.identityProblem()).isNull();
        assertThat(names.noNode()).isNotNull();
        assertThat(names.problem(7)).isNotNull();
        assertThat(names.client()).isEqualTo(caller);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DNS:meta-0.x.prod.svc",
                "DNS:meta-0.prod.svc.org",
                "DNS:meta-0.prod-svc",
                "DNS:node/1",
                "DNS:spiffe://example.org/ns/a/sa/meta",
                "https://meta-0.prod.svc",
                "spiffe://example.org/ns/a/b/sa/meta",
                "spiffe://example.org/ns/a/sa/META",
                "spiffe://example.org/ns/a/sa/meta/x",
                "spiffe://a.b.org/sa/app",
                "DNS:meta-0.prod.svc multipaxos://stock/node/7"
            })
    void any_other_name_is_refused(String alternatives) {
        for (String cluster : List.of("", "orders")) {
            CertificateNames names = names(alternatives, cluster);
            assertThat(names.identityProblem()).isNotNull();
            assertThat(names.noNode()).isNotNull();
            assertThat(names.problem(7)).isNotNull();
        }
    }

    @Test
    void a_certificate_with_a_node_id_stays_bound_to_that_id() {
        CertificateNames names = names("DNS:meta-0.prod.svc multipaxos://orders/node/1", "orders");
        assertThat(names.problem(1)).isNull();
        assertThat(names.problem(2)).contains("does not identify node 2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "a:7001", "a,b", "**.svc", "10.0.0.*", "node/1", "spiffe://org", "multipaxos://a/node/*"})
    void a_malformed_pattern_is_rejected(String pattern) {
        assertThatThrownBy(() -> AcceptedNames.NONE.withMembers(List.of(pattern)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'" + pattern + "'");
    }

    @Test
    void a_member_pattern_must_not_include_a_client_pattern() {
        assertThatThrownBy(() -> ACCEPTED.withClients(List.of("app-*.meta.svc")))
                .hasMessageContaining("could act as members");
        assertThatThrownBy(() -> ACCEPTED.withMembers(List.of("*.test.svc")))
                .hasMessageContaining("could act as members");
    }
}
