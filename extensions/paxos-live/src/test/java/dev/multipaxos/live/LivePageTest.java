package dev.multipaxos.live;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.LogSlot;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

@Timeout(120)
class LivePageTest {

    /**
     * {@return the full response to a request} Uses a raw socket, because HTTP clients refuse to set the Host header.
     */
    private static String ask(URI page, String request, String host) {
        try (Socket socket = new Socket(page.getHost(), page.getPort())) {
            String head = request + " HTTP/1.1\r\n" + (host.isEmpty() ? "" : "Host: " + host + "\r\n") + "\r\n";
            socket.getOutputStream().write(head.getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * {@return the response of a closed page} The response is empty, regardless of whether the page refuses the
     * connection or closes it.
     */
    private static String responseAfterClose(URI page) {
        try {
            return ask(page, "GET /", "localhost");
        } catch (UncheckedIOException refused) {
            return "";
        }
    }

    private static JsonNode json(URI page, String path) {
        String reply = ask(page, "GET " + path, "localhost");
        assertThat(reply).startsWith("HTTP/1.1 200 ");
        return read(reply.substring(reply.indexOf("\r\n\r\n")));
    }

    /** {@return the reports of all members} A page omits a report that takes longer than a second. */
    private static JsonNode awaitAllReports(LivePage page) {
        AtomicReference<JsonNode> all = new AtomicReference<>();
        Cluster.await(() -> {
            JsonNode reports = json(page.address(), "/cluster");
            all.set(reports);
            return !reports.findValuesAsString("said").contains("");
        });
        return requireNonNull(all.get());
    }

    private static JsonNode read(String json) {
        return new ObjectMapper().readTree(json);
    }

    @Test
    void a_page_reports_the_members_the_leader_and_the_last_slots() {
        try (Cluster cluster = SteadyLeader.start();
                LivePage page = LivePage.of(cluster.node(1), "0")) {
            PaxosNode<Long, Long> leader = cluster.node(1);
            leader.propose(5L).join();
            JsonNode member = json(page.address(), "/member");
            assertThat(member.get("role").asString()).isEqualTo("LEADER");
            assertThat(member.get("ballot").asString())
                    .isEqualTo(leader.status().ballot().toString());
            assertThat(member.get("members").toString()).isEqualTo("[1,2,3]");
            assertThat(member.get("events").toString())
                    .contains("node " + leader.status().node() + " leads at ballot");
            assertThat(member.get("slots").findValuesAsString("state"))
                    .isNotEmpty()
                    .containsAnyOf("CHOSEN", "CLEARED");
        }
    }

    @Test
    void the_verdict_says_what_is_unknown_and_keeps_the_name_when_no_member_responds() {
        try (Cluster cluster = SteadyLeader.start()) {
            LivePage own = LivePage.of(cluster.node(1), "0");
            String name = "Cluster \"" + cluster.node(1).status().membership().cluster() + "\": ";
            try (LivePage watcher = LivePage.ofMembers("0", own.address().getAuthority())) {
                awaitHeadline(watcher, name + "serving, failure tolerance unknown (at most 1)");
                assertThat(json(own.address(), "/verdict").at("/addresses/3").asString())
                        .isEqualTo(cluster.address(3));
                own.close();
                awaitHeadline(watcher, name + "not responding");
            } finally {
                own.close();
            }
        }
    }

    private static void awaitHeadline(LivePage page, String headline) {
        Cluster.await(() ->
                json(page.address(), "/verdict").get("headline").asString().equals(headline));
    }

    @Test
    void a_leader_reports_the_voters_of_a_chosen_slot() {
        try (Cluster cluster = SteadyLeader.start()) {
            PaxosNode<Long, Long> leader = cluster.node(1);
            int cut = 3;
            cluster.node(cut).close(); // One member then lacks the new slots, so they stay in memory.
            leader.propose(5L).join();
            List<LogSlot> slots = leader.lastSlots(1).join();
            assertThat(slots).hasSize(1);
            assertThat(slots.get(0).state()).isEqualTo(LogSlot.State.CHOSEN);
            assertThat(slots.get(0).ballot()).isEqualTo(leader.status().ballot());
            assertThat(slots.get(0).voters()).hasSize(2).doesNotContain(cut);
        }
    }

    @Test
    void a_page_shows_the_status_from_other_pages_and_marks_unreachable_ones() {
        try (Cluster cluster = new Cluster(3).startAll();
                LivePage second = LivePage.of(cluster.node(2), "localhost:0")) {
            LivePage third = LivePage.of(cluster.node(3), " 127.0.0.1:0 ");
            String silent = third.address().getAuthority();
            try (LivePage first =
                            LivePage.of(cluster.node(1), "0", second.address().getAuthority(), silent);
                    LivePage watcher = LivePage.ofMembers("0", silent)) {
                JsonNode all = awaitAllReports(first);
                assertThat(all).hasSize(3);
                List<Integer> nodes = new ArrayList<>();
                all.forEach(one ->
                        nodes.add(read(one.get("said").asString()).get("node").asInt()));
                assertThat(nodes).containsExactly(1, 2, 3);
                assertThat(json(watcher.address(), "/cluster")).hasSize(1);
                third.close();
                JsonNode last = json(first.address(), "/cluster").get(2);
                assertThat(last.get("said").asString()).isEmpty();
                assertThat(last.get("problem").asString()).isNotEmpty();
            }
        }
    }

    @Test
    void a_host_name_with_an_underscore_works_for_the_local_page_and_for_remote_pages() {
        try (Cluster cluster = new Cluster(3).startAll();
                LivePage member = LivePage.of(cluster.node(2), "orders_db_2.localhost:0")) {
            assertThat(json(member.address(), "/member").get("node").asInt()).isEqualTo(2);
            String name = "orders_db_2.localhost:" + member.address().getPort();
            try (LivePage watcher = LivePage.ofMembers("0", name)) {
                assertThat(json(watcher.address(), "/cluster").findValuesAsString("page"))
                        .containsExactly(name);
                Cluster.await(() -> json(watcher.address(), "/cluster")
                        .get(0)
                        .get("said")
                        .asString()
                        .contains("\"node\":2"));
            }
        }
    }

    @Test
    void a_surviving_member_reports_the_election_of_a_new_leader() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            PaxosNode<Long, Long> before = cluster.node(cluster.awaitLeader());
            PaxosNode<Long, Long> other = cluster.nodes.values().stream()
                    .filter(node -> node != before)
                    .findFirst()
                    .orElseThrow();
            try (LivePage page = LivePage.of(other, "0")) {
                before.close();
                Cluster.await(() -> other.status().leader() != 0
                        && other.status().leader() != before.status().node());
                int leader = other.status().leader();
                Cluster.await(() -> json(page.address(), "/member")
                        .get("events")
                        .toString()
                        .contains("node " + leader + " leads at ballot"));
            }
        }
    }

    @Test
    void the_stop_of_a_member_is_an_event_even_if_the_page_starts_afterwards() {
        String stop = "node 1 stopped because of a failure";
        try (Cluster cluster = new Cluster(1).startAll();
                LivePage page = LivePage.of(cluster.node(1), "0")) {
            assertThat(cluster.node(1).propose(-1L)).failsWithin(Cluster.LONG);
            Cluster.await(() -> events(page).contains(stop));
            try (LivePage late = LivePage.of(cluster.node(1), "0")) {
                assertThat(events(late)).containsOnlyOnce(stop);
            }
        }
    }

    private static List<String> events(LivePage page) {
        return json(page.address(), "/member").get("events").findValuesAsString("what");
    }

    @Test
    void a_page_accepts_only_get_requests_with_a_loopback_host_header() {
        try (LivePage page = LivePage.ofMembers("0")) {
            assertThat(ask(page.address(), "GET /", "LocalHost:1234"))
                    .startsWith("HTTP/1.1 200 ")
                    .contains("<title>");
            assertThat(ask(page.address(), "GET /", "127.0.0.1")).startsWith("HTTP/1.1 200 ");
            assertThat(ask(page.address(), "GET /", "[::1]:80")).startsWith("HTTP/1.1 200 ");
            assertThat(ask(page.address(), "GET /", "pages.example")).startsWith("HTTP/1.1 403 ");
            assertThat(ask(page.address(), "GET /", "127.0.0.1.pages.example")).startsWith("HTTP/1.1 403 ");
            assertThat(ask(page.address(), "GET /", "")).startsWith("HTTP/1.1 403 ");
            assertThat(ask(page.address(), "POST /", "localhost")).startsWith("HTTP/1.1 405 ");
            assertThat(ask(page.address(), "GET /member", "localhost")).startsWith("HTTP/1.1 404 ");
            assertThat(ask(page.address(), "nonsense", "localhost")).startsWith("HTTP/1.1 400 ");
        }
    }

    @Test
    void stalled_connections_block_neither_other_requests_nor_close() throws IOException {
        List<Socket> silent = new ArrayList<>();
        LivePage page = LivePage.ofMembers("0");
        try {
            for (int i = 0; i < 100; i++) {
                Socket socket =
                        new Socket(page.address().getHost(), page.address().getPort());
                socket.getOutputStream().write("GET / HT".getBytes(StandardCharsets.UTF_8));
                silent.add(socket);
            }
            assertThat(ask(page.address(), "GET /", "localhost")).startsWith("HTTP/1.1 200 ");
            page.close();
            assertThat(responseAfterClose(page.address())).isEmpty();
        } finally {
            page.close();
            for (Socket socket : silent) {
                socket.close();
            }
        }
    }

    @Test
    void an_invalid_or_occupied_address_is_named_in_the_error() {
        assertThatThrownBy(() -> LivePage.ofMembers("localhost"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("localhost:8081")
                .hasMessageContaining("'localhost'");
        assertThatThrownBy(() -> LivePage.ofMembers("0", "host:99999")).hasMessageContaining("'host:99999'");
        try (LivePage page = LivePage.ofMembers("0")) {
            String taken = page.address().getAuthority();
            assertThatThrownBy(() -> LivePage.ofMembers(taken))
                    .isInstanceOf(UncheckedIOException.class)
                    .hasMessageContaining(taken)
                    .hasMessageContaining("another port");
        }
    }

    @Test
    void json_strings_escape_markup_and_control_characters() {
        assertThat(Json.of("</script>\"\\\n\ud800")).isEqualTo("\"\\u003c/script>\\u0022\\u005c\\u000a\\ud800\"");
    }
}
