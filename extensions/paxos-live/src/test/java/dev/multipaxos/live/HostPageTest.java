package dev.multipaxos.live;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.fixtures.Cluster;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Tests the page and the health endpoints of hosts. */
@Timeout(180)
class HostPageTest {
    /** Clicks the first group and returns its name in one step, so that the page cannot redraw in between. */
    private static final String CLICK_FIRST_GROUP =
            "(button => (button.click(), button.textContent))(document.querySelector('#groups button'))";

    private static final String MARKUP = "<b id=\"injected\">ä&group=x+%</b>";
    private static final ObjectMapper JSON = new ObjectMapper();

    private final HttpClient http = HttpClient.newHttpClient();

    private HttpResponse<String> get(LivePage page, String path) {
        return http.sendAsync(
                        HttpRequest.newBuilder(page.address().resolve(path)).build(),
                        HttpResponse.BodyHandlers.ofString())
                .join();
    }

    /** {@return the reports of the hosts that responded in time} */
    private List<JsonNode> reports(LivePage page, GroupQuery query) {
        List<JsonNode> reports = new ArrayList<>();
        for (String said :
                JSON.readTree(get(page, "/cluster" + query.encoded()).body()).findValuesAsString("said")) {
            if (!said.isEmpty()) {
                reports.add(JSON.readTree(said));
            }
        }
        return reports;
    }

    @Test
    void hosts_report_a_limited_list_with_the_worst_group_first_and_answer_searches_and_probes() {
        try (HostScene scene = new HostScene(60, "z" + MARKUP)) {
            LivePage page = scene.pages.get(0);
            Cluster.await(() -> reports(page, new GroupQuery("", "z" + MARKUP)).stream()
                    .filter(host -> host.get("matches").asInt() == 61
                            && host.get("rows").size() == 50)
                    .filter(host -> host.at("/rows/0/name").asString().equals("z" + MARKUP))
                    .anyMatch(host -> host.at("/detail/failure").asString().contains("apply threw at slot")));
            Cluster.await(() -> reports(page, new GroupQuery("CUSTOMER-5", "customer-7")).stream()
                            .filter(host -> host.get("matches").asInt() == 11
                                    && host.at("/detail/executedSlot").asInt() > 0)
                            .count()
                    == 3);

            assertThat(reports(page, new GroupQuery("", "z" + MARKUP)).toString())
                    .as("the bytes of the command, and the message of its exception")
                    .doesNotContain("ffffffff", "cannot be decremented");

            Cluster.await(() -> get(page, "/ready").statusCode() == 200);
            assertThat(scene.pages).anyMatch(each -> get(each, "/health").body().contains("\"GROUPS_STOPPED\""));
            scene.hosts.get(1).close();
            scene.hosts.get(2).close();
            Cluster.await(() -> get(page, "/ready").statusCode() == 503);
            assertThat(get(page, "/live").statusCode()).isEqualTo(200);
            assertThat(get(scene.pages.get(1), "/live").statusCode()).isEqualTo(503);
        }
    }

    @Test
    void the_page_of_a_node_answers_probes_too() {
        try (Cluster cluster = new Cluster(1).startAll();
                LivePage page = LivePage.of(cluster.node(1), "0")) {
            Cluster.await(() -> get(page, "/ready").statusCode() == 200);
            cluster.node(1).close();

            assertThat(get(page, "/live").statusCode()).isEqualTo(503);
        }
    }

    @Test
    @Tag("extended")
    void a_browser_shows_names_as_text_and_finds_a_group_and_its_replicas() throws IOException {
        Optional<Path> program = Browser.program();
        assumeTrue(program.isPresent(), "Chromium is not on the PATH and -Dchromium=FILE is not set");
        try (HostScene scene = new HostScene(60, MARKUP);
                LivePage outside = LivePage.ofMembers("0", scene.addresses());
                Browser browser = new Browser(program.get())) {
            Browser.Tab tab = browser.open(outside.address(), 390, false);
            tab.await(
                    "document.querySelectorAll('#groups tr').length === 50 && at('hosts').textContent.includes('injected')");
            tab.await(CLICK_FIRST_GROUP, name -> assertThat(name).isEqualTo(MARKUP));
            tab.await("at('failures').textContent.includes('apply threw at slot')");
            tab.await("at('headline').textContent.endsWith(': partly unavailable')");
            tab.await("at('hosts').textContent.includes('local:2')");
            assertThat(tab.value("at('injected')")).isEqualTo("null");
            assertThat(tab.value("document.documentElement.scrollWidth")).isEqualTo("390");

            tab.value("(at('search').value = 'customer-59', at('search').oninput())");
            tab.await("at('shown').textContent === '1 group'");
            tab.await(CLICK_FIRST_GROUP, name -> assertThat(name).isEqualTo("customer-59"));
            tab.await("at('replicas').children.length === 3 && at('replicas').textContent.includes('leader')");
        }
    }
}
