package dev.multipaxos.compatibility;

import static dev.multipaxos.compatibility.MixedCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.RemoteGroup;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Upgrades a cluster whose log has a protobuf command with an unknown field, to the level that forbids such fields. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD) // a program that hangs cannot be interrupted
@Tag("slow")
class ExactCommandsUpgradeIT {

    /** The last release that skips unknown fields. */
    private static final String RELEASE = "8685de0a2";

    private static final Path PROGRAMS = Version.location(OrderMember.class);
    private static final String RAISED = "feature level 14; a downgrade";
    private static final int NO_FIELD = 0;
    private static final int DISCOUNT = 2;
    private static final int STRAY = 3; // a field that neither schema has

    private final List<String> addresses = Ports.freeAddresses(3);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path place;

    private MixedCluster cluster;
    private boolean isHost;

    @AfterEach
    void killAll() {
        cluster.killAll();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("extended")
    void an_unknown_field_replays_from_before_the_level_and_stops_a_member_after_it(boolean onHosts)
            throws IOException {
        isHost = onHosts;
        // The programs' class path has this JVM's settings of the logger.
        String[] options = {"-Dhost=" + isHost, "-Dorg.slf4j.simpleLogger.logFile=System.err"};
        Version release = Version.earlier(RELEASE, PROGRAMS).withOptions(options);
        Version today = Version.today(PROGRAMS).withOptions(options);
        Version withDiscounts = today.withOptions("-Ddiscounts=true");
        cluster = new MixedCluster(place);
        cluster.configure("1=%s,2=%s,3=%s".formatted(addresses.toArray()), OrderMember.class, OrderMember.class);
        for (int id = 1; id <= 3; id++) {
            cluster.start(id, release);
        }
        long firstSlot = Long.parseLong(ask(1, "cursor"));
        assertThat(ask(1, "propose " + STRAY)).isEqualTo("100");
        assertThat(List.of(ask(2, "total"), ask(3, "total"))).containsOnly("100");

        restart(1, today, 100);
        restart(2, today, 100);
        assertThat(ask(1, "propose " + STRAY)).contains("NotExecuted", "a field with the number 3");
        assertThat(ask(1, "propose " + NO_FIELD)).isEqualTo("200");
        assertThat(ask(1, "snapshot")).isEqualTo("done");
        assertThat(cluster.log(1)).doesNotContain(RAISED);
        restart(1, release, 200);
        restart(1, today, 200);

        restart(3, today, 200);
        await().atMost(TIMEOUT).until(() -> cluster.log(3).contains(RAISED));
        withClient(Codec.bytes(), this::assertStrayFieldIsRefused);
        cluster.stop(3);
        cluster.start(3, release);
        assertThat(cluster.member(3).awaitExit()).isNotZero();
        assertThat(cluster.log(3)) // The catalog of hosts has a level of its own.
                .contains("level " + (isHost ? 15 : 14) + ": start it with the library of the other members");
        cluster.start(3, today);
        assertThat(ask(3, "total")).isEqualTo("200");

        // The new field declares no version, so it enters the log although member 3 does not know it.
        restart(1, withDiscounts, 200);
        restart(2, withDiscounts, 200);
        cluster.stop(3);
        assertThat(ask(1, "propose " + DISCOUNT)).isEqualTo("270");
        cluster.start(3, today);
        await().atMost(TIMEOUT).until(() -> cluster.log(3).contains("the codec cannot decode"));
        restart(3, withDiscounts, 270);

        assertFeedIsDecodedLikeTheLog(firstSlot);
        for (int id = 1; id <= 3; id++) {
            assertThat(ask(id, "snapshot")).isEqualTo("done");
            restart(id, withDiscounts, 270);
        }
        assertFeedIsDecodedLikeTheLog(firstSlot);
    }

    private void assertStrayFieldIsRefused(RemoteGroup<Bytes, Long> group) {
        assertThatThrownBy(group.propose(OrderMember.order(STRAY))::join)
                .hasMessageContaining("a field with the number 3");
        assertThatThrownBy(group.read(Consistency.LINEARIZABLE, OrderMember.order(STRAY))::join)
                .hasMessageContaining("a field with the number 3");
        assertThat(group.read(Consistency.LINEARIZABLE, OrderMember.order(NO_FIELD))
                        .join())
                .isEqualTo(200);
    }

    private void assertFeedIsDecodedLikeTheLog(long firstSlot) {
        withClient(
                OrderMember.codec(true),
                group -> assertThat(readThree(group.changeFeed(), firstSlot)).hasSize(3));
        withClient(
                OrderMember.codec(false),
                group -> assertThatThrownBy(() -> readThree(group.changeFeed(), firstSlot))
                        .rootCause()
                        .hasMessageContaining("a field with the number 2"));
    }

    private static <C> List<ChangeFeed.Change<C>> readThree(ChangeFeed<C> feed, long firstSlot) {
        List<ChangeFeed.Change<C>> changes = new ArrayList<>();
        for (ChangeFeed.Position next = new ChangeFeed.Position(firstSlot, 0); changes.size() < 3; ) {
            ChangeFeed.Page<C> page = feed.read(next, Duration.ofSeconds(1)).join();
            changes.addAll(page.changes());
            next = page.next();
        }
        return changes;
    }

    private <C> void withClient(Codec<C> codec, Consumer<RemoteGroup<C, Long>> calls) {
        String[] servers = addresses.toArray(String[]::new);
        if (isHost) {
            try (HostClient client =
                    HostClient.builder().servers(servers).deadline(TIMEOUT).start()) {
                calls.accept(client.group(OrderMember.GROUP, codec, Codec.int64()));
            }
            return;
        }
        try (PaxosClient<C, Long> client = PaxosClient.builder(codec, Codec.int64())
                .servers(servers)
                .deadline(TIMEOUT)
                .start()) {
            calls.accept(client);
        }
    }

    private String ask(int id, String request) {
        return cluster.member(id).ask(request);
    }

    private void restart(int id, Version version, long total) {
        cluster.stop(id);
        cluster.start(id, version);
        assertThat(ask(id, "total")).isEqualTo(Long.toString(total));
    }
}
