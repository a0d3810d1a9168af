package dev.multipaxos.live;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.ranges.RangeServer;
import dev.multipaxos.ranges.RangeStatus;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.testkit.MemoryStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
class RangesPageTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String MARKUP = "t/\"'></td></script><img src=x onerror=\"document.title='run'\">&amp;";

    private static String rangesJson(RangesPage page) {
        try (InputStream in = page.address().resolve("ranges").toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * {@return ranges on five hosts} The second range has a start key that contains markup. The third range is
     * splitting, the 700th does not respond, and the 900th has no leader.
     */
    static List<RangeStatus> ranges(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> {
                    String start = i == 0 ? "" : i == 1 ? MARKUP : "t/" + i + "x".repeat(i == 3 ? 4_000 : 0);
                    List<Integer> hosts = List.of(1 + i % 3, 2 + i % 3, 3 + i % 3);
                    int leader = i == 899 ? 0 : 1 + i % 3;
                    return i == 699
                            ? new RangeStatus(i + 1, start, true, false, List.of(), 0, 0, 0, 0, 0, false)
                            : new RangeStatus(i + 1, start, i > 0, true, hosts, leader, 1 << 20, 0, 0, 0, i == 2);
                })
                .toList();
    }

    private static Browser.Tab open(Browser browser, RangesPage page, int width, String heading) {
        Browser.Tab tab = browser.open(page.address(), width, false);
        tab.await(
                "document.querySelector('h1')?.textContent",
                text -> assertThat(text).isEqualTo(heading));
        assertThat(Integer.parseInt(tab.value("document.documentElement.scrollWidth")))
                .isLessThanOrEqualTo(width);
        return tab;
    }

    @Test
    @Tag("slow")
    void a_page_reports_the_ranges_of_a_server_and_later_reports_that_the_client_is_closed() throws IOException {
        String address = Ports.freeAddresses(1).get(0);
        PaxosHost.Builder host = PaxosHost.builder()
                .member(1, Membership.of("1=" + address))
                .storage(new MemoryStorage())
                .transport(NettyTransport.tcp());
        try (RangeServer server = RangeServer.on(host).start()) {
            Ranges client = Ranges.builder()
                    .servers(server.host().address())
                    .deadline(Duration.ofMinutes(1))
                    .start();
            try (RangesPage page = RangesPage.of(client, "0")) {
                try (client) {
                    client.split(client.table("t", Codec.utf8(), Codec.utf8()), "<b>");
                    Cluster.await(
                            TIMEOUT,
                            () -> rangesJson(page)
                                    .contains("\"start\":\"t/\\u003cb>\",\"pinned\":true,\"answers\":true"));
                    assertThat(rangesJson(page)).contains("\"hosts\":[1],\"leader\":1");
                }
                Cluster.await(TIMEOUT, () -> rangesJson(page).contains("closed"));
            }
        }
    }

    @Test
    void an_invalid_or_occupied_address_is_rejected() {
        assertThatThrownBy(() -> new RangesPage(List::of, "here")).hasMessageContaining("must look like 8081");
        try (RangesPage page = new RangesPage(List::of, "0")) {
            String taken = page.address().getAuthority();
            assertThatThrownBy(() -> new RangesPage(List::of, taken)).hasMessageContaining("cannot listen on " + taken);
        }
    }

    @Test
    @Tag("slow")
    void a_browser_shows_a_stopped_host_as_stopped() throws IOException {
        Optional<Path> program = Browser.program();
        assumeTrue(program.isPresent(), "Chromium is not on the PATH and -Dchromium=FILE is not set");
        List<String> addresses = Ports.freeAddresses(3);
        Membership membership =
                Membership.of("1=" + addresses.get(0), "2=" + addresses.get(1), "3=" + addresses.get(2));
        List<RangeServer> servers = IntStream.rangeClosed(1, 3)
                .mapToObj(id -> RangeServer.on(PaxosHost.builder()
                                .member(id, membership)
                                .storage(new MemoryStorage())
                                .transport(NettyTransport.tcp()))
                        .start())
                .toList();
        try (Ranges client = Ranges.builder()
                        .servers(addresses.get(0))
                        .deadline(TIMEOUT)
                        .start();
                RangesPage page = RangesPage.of(client, "0");
                Browser browser = new Browser(program.get())) {
            Browser.Tab tab = open(browser, page, 1280, "1 range on 3 hosts");
            tab.await("at('map').textContent", text -> assertThat(text).doesNotContain("stopped"));

            servers.get(2).close();

            tab.await(
                    "[...document.querySelectorAll('.host.stopped .name')].map(name => name.textContent).join()",
                    text -> assertThat(text).isEqualTo("Host 3"));
            assertThat(tab.value("at('trouble').textContent")).contains("Host 3 is stopped or unreachable.");
        } finally {
            servers.forEach(RangeServer::close);
        }
    }

    @Test
    @Tag("slow")
    void a_browser_shows_up_to_a_thousand_ranges_and_renders_keys_as_text() throws IOException {
        Optional<Path> program = Browser.program();
        assumeTrue(program.isPresent(), "Chromium is not on the PATH and -Dchromium=FILE is not set");
        try (RangesPage one = new RangesPage(() -> ranges(1), "0");
                RangesPage few = new RangesPage(() -> ranges(4), "0");
                RangesPage many = new RangesPage(() -> ranges(1_000), "0");
                Browser browser = new Browser(program.get())) {
            assertThat(open(browser, one, 390, "1 range on 3 hosts").value("at('map').textContent"))
                    .contains("Host 1 leads 1 of its 1", "Host 2 leads 0 of its 1");

            Browser.Tab keys = open(browser, few, 1280, "4 ranges on 5 hosts");
            assertThat(keys.value("at('list').rows[1].cells[1].textContent")).isEqualTo(MARKUP);
            assertThat(keys.value("document.querySelectorAll('.key')[1].textContent"))
                    .isEqualTo(MARKUP);
            assertThat(keys.value("document.images.length + ' ' + document.title"))
                    .isEqualTo("0 Multipaxos ranges");

            for (int width : new int[] {1280, 390}) {
                Browser.Tab tab = open(browser, many, width, "1,000 ranges on 5 hosts");
                tab.await(
                        "at('trouble').textContent",
                        text -> assertThat(text).contains("1 range does not answer", "1 range has no leader"));
                assertThat(tab.value("document.querySelectorAll('#map .silent').length"))
                        .isEqualTo("2");
                assertThat(tab.value("document.querySelectorAll('#map .transferring').length"))
                        .isEqualTo("1");
                assertThat(tab.value("(document.querySelector('#map .silent').click(), at('list').textContent)"))
                        .contains("700t/699does not answer");
                assertThat(tab.value("(at('filter').value = 't/998', turnTo(0), at('shown').textContent)"))
                        .isEqualTo("1 to 1 of 1");
            }
        }
    }
}
