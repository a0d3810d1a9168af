package dev.multipaxos.compatibility;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * A client process that proposes commands and performs reads until its standard input is closed. It runs several lanes
 * (sequences of numbered commands; see {@link Lanes}) and keeps one request in flight per lane. For each input line,
 * the process prints the status of every lane, which is either the last acknowledged number or an error. Like {@link
 * LanesMember}, it uses only the API of the previous release.
 */
final class LanesClient {

    /** Delays each request, to leave CPU time for members that are starting. */
    private static final Executor PACE = CompletableFuture.delayedExecutor(5, TimeUnit.MILLISECONDS);

    private final PaxosClient<String, String> client;
    private final String lane;
    private final CompletableFuture<Void> end = new CompletableFuture<>();
    private volatile long acknowledged;
    private volatile boolean stopped;

    private LanesClient(PaxosClient<String, String> client, String lane) {
        this.client = client;
        this.lane = lane;
    }

    /** Runs a client. The arguments are its name, the number of lanes, and the servers. */
    public static void main(String[] arguments) throws IOException {
        run(PaxosClient.builder(Codec.utf8(), Codec.utf8()), arguments);
    }

    static void run(PaxosClient.Builder<String, String> builder, String[] arguments) throws IOException {
        try (BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
                PaxosClient<String, String> client = builder.servers(Arrays.copyOfRange(arguments, 2, arguments.length))
                        .deadline(Duration.ofSeconds(60))
                        .start()) {
            List<LanesClient> lanes = new ArrayList<>();
            for (int i = 1; i <= Integer.parseInt(arguments[1]); i++) {
                lanes.add(new LanesClient(client, arguments[0] + i));
            }
            lanes.forEach(LanesClient::next);
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                if (line.equals("stop")) {
                    lanes.forEach(lane -> lane.stopped = true);
                    lanes.forEach(lane -> lane.end.exceptionally(thrown -> null).join());
                }
                System.out.println(lanes);
            }
        }
    }

    private void next() {
        if (stopped) {
            end.complete(null);
            return;
        }
        long number = acknowledged + 1;
        CompletableFuture<String> unused = client.propose(lane + " " + number + ";")
                .thenCompose(answer -> {
                    acknowledged = number;
                    return number % 4 != 0
                            ? CompletableFuture.completedFuture(answer)
                            : client.read(number % 8 == 0 ? Consistency.LEASE : Consistency.LINEARIZABLE, lane);
                })
                .whenComplete((answer, thrown) -> {
                    if (thrown != null) {
                        end.completeExceptionally(thrown);
                    } else if (!answer.equals(Long.toString(number))) {
                        end.completeExceptionally(
                                new IllegalStateException("expected " + number + ", but the result was " + answer));
                    } else {
                        PACE.execute(this::next);
                    }
                });
    }

    @Override
    public String toString() {
        if (end.isCompletedExceptionally()) {
            return lane + "=" + end.handle((ended, thrown) -> thrown).join();
        }
        return lane + "=" + acknowledged;
    }
}
