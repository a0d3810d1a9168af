package dev.multipaxos.wire;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Pins the texts that the previous release sends. */
class RefusalTextsTest {
    private static final String NOT_JOINED = "a:7001 has an empty directory and has not joined its cluster yet";

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            TRANSIENT | the node at a:7001 is starting; try again
            TRANSIENT | it refused the connection: a:7001 has an empty directory and has not joined its cluster yet: x
            TRANSIENT | while node 4 replaces node 3 at the same address; otherwise check the members' addresses
            OTHER | it belongs to the cluster a:7001 has an empty directory and has not joined its cluster yet
            SHUTTING_DOWN | the member is shutting down
            MEMBER_UNREACHABLE | the requested member does not respond: member 2 at b:7001: it closed the connection
            TOO_MANY_CLIENTS | this node serves 9 clients already (option clientConnectionsMax): try another member
            TOO_MANY_CLIENTS | this node already serves 9 clients (option clientConnectionsMax): try another member
            OTHER_CLUSTER | node 1 refuses a:5000: the client expects cluster 1f, the cluster of the first member
            NOT_A_NODE | node 1 refuses a:5000: this is a PaxosHost: call its groups with HostClient, and see how it is
            NOT_A_HOST | node 1 refuses a:5000: it asks for group 2147483647, this node serves group 1
            OTHER | node 1 refuses a:5000: it asks for group 2, this node serves group 1
            TLS | this port speaks TLS, and the connection comes without: whoever dials needs a certificate
            TLS | this port requires TLS, but the connection is plaintext: the connecting side needs a certificate
            """)
    void the_text_of_a_refused_connection_gives_its_code(ErrorCode code, String text) {
        assertThat(RefusalTexts.codeOfConnection(text)).isEqualTo(code);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            DENIED | client billing may not read: denied by the authorizer of this member
            OTHER | the authorizer of this member failed for client billing: java.lang.IllegalStateException
            UNSUPPORTED | this is no request to a SQL database, or one of a later version of paxos-sql
            UNSUPPORTED | not a valid request to a SQL database, or one from a later version of paxos-sql
            """)
    void the_text_of_a_response_counts_only_if_the_response_has_no_code(ErrorCode code, String text) {
        assertThat(RefusalTexts.codeOfResponse(ErrorCode.NONE, text)).isEqualTo(code);
        assertThat(RefusalTexts.codeOfResponse(ErrorCode.OTHER, text)).isEqualTo(ErrorCode.OTHER);
    }

    @Test
    void transient_refusals_keep_the_texts_that_earlier_versions_match() {
        assertThat(RefusalTexts.notJoined("a:7001")).isEqualTo(NOT_JOINED);
        assertThat(RefusalTexts.codeOfConnection(NOT_JOINED)).isEqualTo(ErrorCode.TRANSIENT);
        assertThat(RefusalTexts.starting("a:7001")).isEqualTo("the node at a:7001 is starting; try again");
        assertThat(RefusalTexts.addressAdvice(4, 3))
                .endsWith(" at the same address; otherwise check the members' addresses");
    }

    @Test
    void only_the_refusal_of_a_node_without_an_id_has_a_reason_for_waiting() {
        assertThat(RefusalTexts.reasonForWaiting(NOT_JOINED + ": no member was found"))
                .isEqualTo("no member was found");
        assertThat(RefusalTexts.reasonForWaiting(RefusalTexts.starting("a:7001")))
                .isNull();
    }
}
