package dev.multipaxos.live;

import static dev.multipaxos.fixtures.Cluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.Timing;
import dev.multipaxos.Watch;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.ObjectMapper;

/** Puts a marker into commands and exceptions, and searches for it in all that a node or a host shows. */
@Timeout(120)
@ParameterizedClass(name = "on a host: {0}")
@ValueSource(booleans = {false, true})
class UserDataTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String GROUP = "users";

    private final boolean isHost;
    private final String marker = UUID.randomUUID().toString();
    private final Warnings log = new Warnings();
    private final HttpClient http = HttpClient.newHttpClient();
    private final MemoryStorage storage = new MemoryStorage();
    private final Codec<String> commands = Codec.of(text -> text.getBytes(UTF_8), this::decode);
    private final GroupType<Machine, String, String> type =
            GroupType.of("users", name -> new Machine(), commands, Codec.utf8());

    /** The part of the application that throws. */
    private volatile String faulty = "";

    private @Nullable PaxosNode<String, String> node;
    private @Nullable PaxosHost host;

    UserDataTest(boolean isHost) {
        this.isHost = isHost;
    }

    private final class Machine implements StateMachine<String, String> {
        private @Nullable Instant timer;

        @Override
        public String apply(Context at, String command) {
            if (faulty.equals("store")) {
                throw new IllegalStateException(marker, new StoreFailedException("the store is full", null));
            }
            throwIn("apply");
            timer = faulty.equals("onTimer") ? at.logTime() : null;
            return command;
        }

        @Override
        public @Nullable Instant nextTimer() {
            return timer;
        }

        @Override
        public void onTimer(Context at) {
            throwIn("onTimer");
        }

        @Override
        public Snapshot snapshot() {
            throwIn("snapshot");
            return out -> {
                throwIn("writeTo");
                out.write(1);
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            throwIn("restore");
            in.readAllBytes();
        }
    }

    private String decode(byte[] command) {
        // The check before a command enters the log also decodes it.
        if (StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals("execute")
                        && frame.getClassName().endsWith(".Execution")))) {
            throwIn("decode");
        }
        return new String(command, UTF_8);
    }

    private void throwIn(String part) {
        if (faulty.equals(part)) {
            throw new IllegalArgumentException("cannot handle " + marker, new IOException(marker));
        } else if (faulty.equals(part + " error")) {
            throw new AssertionError(marker);
        }
    }

    private void start() {
        Membership alone = Membership.of("1=local:1");
        Timing timing = Timing.defaults().withCallDeadline(Cluster.LONG);
        if (isHost) {
            host = PaxosHost.builder()
                    .member(1, alone)
                    .storage(storage)
                    .transport(new LocalNetwork(1).transport(1))
                    .timing(timing)
                    .types(type)
                    .start();
        } else {
            node = PaxosNode.builder(new Machine(), commands, Codec.utf8())
                    .member(1, alone)
                    .storage(storage)
                    .transport(new LocalNetwork(1).transport(1))
                    .timing(timing)
                    .start();
        }
    }

    /** Starts a member that has executed a command with the marker. */
    private LocalGroup<String, String> startGroup() {
        start();
        if (host != null) {
            host.create(type, GROUP, 1).join();
        }
        group().propose(marker).join();
        return group();
    }

    private LocalGroup<String, String> group() {
        return host != null ? host.group(type, GROUP) : requireNonNull(node);
    }

    private CompletableFuture<Long> snapshot() {
        return host != null
                ? host.group(type, GROUP).snapshot()
                : requireNonNull(node).snapshot();
    }

    private void stop() {
        if (host != null) {
            host.close();
        } else if (node != null) {
            node.close();
        }
    }

    @AfterEach
    void close() {
        stop();
        http.close();
        log.close();
    }

    private NodeHealth health() {
        return host != null
                ? host.status().health()
                : requireNonNull(node).status().health();
    }

    private void awaitHealth(String text) {
        await(() -> health().toString().contains(text));
    }

    /** {@return the status and the health in all their forms, the probes and the reports of the live page} */
    private List<String> outputs() {
        List<Object> values = new ArrayList<>(List.of(health()));
        if (host != null) {
            PaxosGroup<Machine, String, String> group = host.group(type, GROUP);
            values.addAll(List.of(host.status(), group.status().orElseThrow()));
        } else {
            values.add(requireNonNull(node).status());
        }
        List<String> outputs = new ArrayList<>();
        for (Object value : values) {
            outputs.add(value.toString());
            outputs.add(JSON.writeValueAsString(value));
        }
        String detail = new GroupQuery("", GROUP).encoded();
        try (LivePage page = host != null ? LivePage.of(host, "0") : LivePage.of(requireNonNull(node), "0")) {
            for (String path : List.of(
                    "/live", "/ready", "/health", "/status", "/verdict", "/member" + detail, "/cluster" + detail)) {
                outputs.add(get(page.address().resolve(path)));
            }
        }
        return outputs;
    }

    private String get(URI address) {
        return http.sendAsync(HttpRequest.newBuilder(address).build(), HttpResponse.BodyHandlers.ofString())
                .join()
                .body();
    }

    private void assertNotShown() {
        String hex = HexFormat.of().formatHex(marker.getBytes(UTF_8), 0, 8);
        assertThat(outputs()).allSatisfy(output -> assertThat(output).doesNotContain(marker, hex));
    }

    /** Checks that the marker is a cause of an error and is in the log, and is shown nowhere. */
    private void assertOnlyInCauseAndLog(Throwable error) {
        assertThat(error).hasMessageNotContaining(marker).rootCause().hasMessageContaining(marker);
        assertThat(log.awaitWithException(marker)).contains("slot");
        assertNotShown();
    }

    private static Throwable failureOf(CompletableFuture<?> call) {
        return requireNonNull(catchThrowable(call::join).getCause());
    }

    @ParameterizedTest
    @CsvSource({
        "apply, apply threw at slot, (36 bytes): java.lang.IllegalArgumentException",
        "decode, the codec cannot decode slot, (36 bytes): java.lang.IllegalArgumentException",
        "onTimer, onTimer threw at slot, java.lang.IllegalArgumentException",
        "snapshot error, `snapshot` threw after slot, java.lang.AssertionError",
        "writeTo error, `writeTo` threw for the snapshot of slot, java.lang.AssertionError"
    })
    void a_stop_is_explained_without_the_command_or_the_message(String part, String where, String what) {
        LocalGroup<String, String> group = startGroup();
        faulty = part;
        CompletableFuture<?> unused = part.endsWith("error") ? snapshot() : group.propose(marker);
        awaitHealth(where);

        assertThat(health().toString()).contains(what, "the member's log");
        // The health reports the failure a moment before the last turn of the event loop.
        await(() -> catchThrowable(group.propose("harmless")::join) != null);
        Throwable ofOtherCaller = failureOf(group.propose("harmless"));
        assertThat(ofOtherCaller).isInstanceOf(PaxosException.NodeStopped.class).hasMessageContainingAll(where, what);
        assertOnlyInCauseAndLog(ofOtherCaller);
    }

    @Test
    void a_store_still_reports_about_itself() {
        LocalGroup<String, String> group = startGroup();
        faulty = "store";
        assertThat(failureOf(group.propose(marker))).hasMessageContaining("the store is full");
        awaitHealth("the store is full");
        assertNotShown();
    }

    @ParameterizedTest
    @ValueSource(strings = {"snapshot", "writeTo"})
    void a_failed_snapshot_is_explained_without_the_message(String part) {
        startGroup();
        faulty = part;
        Throwable error = failureOf(snapshot());

        assertThat(error)
                .hasMessageContaining("`" + part + "` threw: java.lang.IllegalArgumentException")
                .hasCauseExactlyInstanceOf(IllegalArgumentException.class);
        assertOnlyInCauseAndLog(error);
    }

    @ParameterizedTest
    @ValueSource(strings = {"restore", "restore error"})
    void a_failed_restore_is_explained_without_the_message(String part) {
        startGroup();
        snapshot().join();
        stop();
        faulty = part;

        Throwable error;
        if (isHost) {
            start();
            awaitHealth("`restore` failed");
            error = failureOf(group().propose("harmless"));
            assertOnlyInCauseAndLog(error);
        } else {
            error = catchThrowable(this::start);
            assertThat(error).hasMessageNotContaining(marker).rootCause().hasMessageContaining(marker);
        }
        assertThat(error).hasMessageContaining("`restore` failed on the snapshot of slot");
    }

    @Test
    void leader_work_that_throws_is_reported_without_the_message() {
        faulty = "work";
        try (Watch work = startGroup().whileLeading(term -> throwIn("work"))) {
            awaitHealth("has stopped permanently: java.lang.IllegalArgumentException");
            assertThat(failureOf(work.ended())).hasMessageContaining(marker);
            log.awaitWithException(marker);
            assertNotShown();
        }
    }

    @Test
    @Tag("slow")
    void a_feed_handler_that_keeps_throwing_is_reported_without_the_message() {
        faulty = "handler";
        LocalGroup<String, String> group = startGroup();
        group.changeFeed().openCursor("index").join();
        group.propose(marker).join();
        try (Watch _ = group.changeFeed().subscribe("index", changes -> throwIn("handler"))) {
            awaitHealth("is being retried: the handler failed at");
            log.awaitWithException(marker);
            assertNotShown();
        }
    }
}
