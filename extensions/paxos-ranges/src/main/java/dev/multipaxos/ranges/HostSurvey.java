package dev.multipaxos.ranges;

import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.spi.Transport;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * Asks the hosts for their status. A client of groups cannot send that request, so each survey starts an operator.
 *
 * @param transport creates a transport with the client's credentials
 */
record HostSurvey(List<String> servers, Supplier<Transport> transport, Duration deadline) {
    private static final Duration TIMEOUT_MAX = Duration.ofDays(1); // An operator refuses the longest deadlines.

    ClusterSurvey run() throws IOException {
        Duration timeout = deadline.compareTo(TIMEOUT_MAX) < 0 ? deadline : TIMEOUT_MAX;
        try (Operator operator = Operator.start(transport.get())) {
            return operator.withTimeouts(timeout, timeout).survey(servers, id -> false);
        }
    }
}
