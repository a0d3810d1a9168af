package dev.multipaxos.compatibility;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Runs clients of {@link Service}s, with a thread for each lane (a sequence of numbered writes). The output has the
 * same format as the output of {@link LanesClient}.
 */
final class ServiceClient {

    /**
     * The number of writes that each lane makes in quick succession after the input line {@code burst}. The commands
     * are padded, so the bursts of two lanes fill a journal segment.
     */
    static final int BURST_WRITES = 5;

    private static final long BURST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(120);

    /** The pause between two writes outside a burst, which leaves CPU time for members that are starting. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Service.Client client;
    private final String lane;
    private final Thread thread = new Thread(this::run);
    private final Semaphore turn = new Semaphore(1, true); // Held during each request, and while the lane is suspended.
    private volatile long acknowledged;
    private volatile long burstEnd;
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
                if (line.equals("burst")) {
                    for (ServiceClient lane : lanes) {
                        lane.burstEnd = lane.acknowledged + BURST_WRITES;
                        LockSupport.unpark(lane.thread);
                    }
                } else if (line.equals("suspend")) {
                    lanes.forEach(lane -> lane.turn.acquireUninterruptibly());
                } else if (line.equals("resume")) {
                    lanes.forEach(lane -> lane.turn.release());
                } else if (line.equals("stop")) {
                    for (ServiceClient lane : lanes) {
                        lane.stopped = true;
                        LockSupport.unpark(lane.thread);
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
                writeAndCheck(number);
                LockSupport.parkNanos(number < burstEnd ? BURST_PAUSE_NANOS : PAUSE_NANOS);
            }
        } catch (RuntimeException e) {
            failure = e;
        }
    }

    private void writeAndCheck(long number) {
        turn.acquireUninterruptibly();
        try {
            client.write(lane, number);
            acknowledged = number;
            long read = number % 4 == 0 ? client.read(lane) : number;
            if (read != number) {
                throw new IllegalStateException("read " + read + " after " + number + " was acknowledged");
            }
        } finally {
            turn.release();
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
