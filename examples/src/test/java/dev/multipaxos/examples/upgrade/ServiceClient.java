package dev.multipaxos.examples.upgrade;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Runs clients of {@link Service}s, with a thread for each lane (a sequence of numbered writes). The output has the
 * same format as the output of {@link LanesClient}.
 */
final class ServiceClient {

    /** The pause between two writes, which leaves CPU time for members that are starting. */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(120);

    private final Service.Client client;
    private final String lane;
    private final Thread thread = new Thread(this::run);
    private volatile long acknowledged;
    private volatile boolean stopped;
    private volatile @Nullable RuntimeException failure;

    private ServiceClient(Service.Client client, String lane) {
        this.client = client;
        this.lane = lane;
    }

    /**
     * Runs a client with the arguments {@code NAME LANES FOUNDERS}. {@code LANES} is the number of lanes to run in each
     * service.
     */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        List<ServiceClient> lanes = new ArrayList<>();
        ServiceKind.parseFounders(arguments[2]).forEach((kind, founders) -> {
            Service.Client client =
                    kind.service().connect(founders.replaceAll("\\d+=", "").split(","));
            for (int i = 1; i <= Integer.parseInt(arguments[1]); i++) {
                lanes.add(new ServiceClient(client, arguments[0] + kind + i));
            }
        });
        try (BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            lanes.forEach(lane -> lane.thread.start());
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                if (line.equals("stop")) {
                    for (ServiceClient lane : lanes) {
                        lane.stopped = true;
                        lane.thread.join();
                    }
                }
                System.out.println(lanes);
            }
        } finally {
            lanes.stream().map(lane -> lane.client).distinct().forEach(Service.Client::close);
        }
    }

    private void run() {
        try {
            for (long number = 1; !stopped; number++) {
                client.write(lane, number);
                acknowledged = number;
                long read = number % 4 == 0 ? client.read(lane) : number;
                if (read != number) {
                    throw new IllegalStateException("read " + read + " after " + number + " was acknowledged");
                }
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        } catch (RuntimeException e) {
            failure = e;
        }
    }

    @Override
    public String toString() {
        RuntimeException failed = failure;
        return lane + "="
                + (failed == null
                        ? acknowledged
                        : "Exception " + failed.toString().replace('\n', ' '));
    }
}
