package dev.multipaxos.operator.remote;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.RefusalTexts;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.DiscoveryResponse;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * One call of {@code init}. It asks the given nodes which runs could form a new cluster, approves those runs, and
 * repeats that until a member votes (decision 116). Thread-safe.
 */
public final class InitCall {
    private final Transport transport;
    private final Bytes hello;
    private final List<String> given;

    // The following fields are guarded by this.
    private final Map<String, String> states = new LinkedHashMap<>(); // the last news from each address
    private final Set<String> asked = new HashSet<>(); // the addresses whose response is pending
    private List<Long> approved = List.of();
    private boolean hasResponse;
    private int seenMembers; // the number of members, once a node has reported that it has data
    private boolean clusterExists;
    private String denial = "";

    public InitCall(Transport transport, int group, List<String> addresses) {
        this.transport = transport;
        this.hello = HelloCodec.encode(new Hello.Client(Hello.PROTOCOL_VERSION, 0, group, true, true).operating());
        this.given = addresses.stream().map(String::strip).toList();
        given.forEach(address -> states.put(address, address + " has not responded"));
        if (states.isEmpty()) {
            throw new PaxosException.InvalidConfiguration(List.of("specify the address of at least one member"));
        }
    }

    /** Polls until the cluster exists, and returns {@link #isNew}. */
    public boolean await(Duration timeout) throws IOException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        while (!poll()) {
            if (System.nanoTime() - deadlineNanos >= 0) {
                throw timedOut(timeout);
            }
            Waits.pause(AdminClient.RETRY_MILLIS);
        }
        return isNew();
    }

    /**
     * Sends a request to each address that has none pending, and does not wait.
     *
     * @return whether the cluster exists; nothing is sent then
     * @throws PaxosException.NotExecuted if a node has denied the call, and no other node was asked to bootstrap
     */
    public boolean poll() {
        List<String> due;
        Bytes request;
        synchronized (this) {
            if (clusterExists) {
                return true;
            } else if (!denial.isEmpty() && approved.isEmpty()) {
                PaxosException denied = new PaxosException.NotExecuted(denial);
                ErrorCode.DENIED.attachTo(denied);
                throw denied;
            }
            due = states.keySet().stream()
                    .filter(address -> !asked.contains(address))
                    .toList();
            asked.addAll(due);
            request = ClientCodec.head(new ClientMessage.Init(approved));
        }
        due.forEach(address -> send(address, request));
        return false;
    }

    /** {@return whether this call has found all directories empty, and has approved a bootstrap} */
    public synchronized boolean isNew() {
        return !approved.isEmpty();
    }

    private void send(String address, Bytes request) {
        try {
            transport.ask(address, hello, request, new Transport.Answer() {
                @Override
                public void answered(Bytes frame) {
                    try {
                        onResponse(address, ClientCodec.decode(frame));
                    } catch (WireException e) {
                        failed(address + " sent a response that cannot be decoded: " + e.getMessage());
                    }
                }

                @Override
                public void failed(String why) {
                    settle(address, why);
                }
            });
        } catch (IllegalArgumentException e) {
            if (given.contains(address)) {
                throw new PaxosException.InvalidConfiguration(List.of(String.valueOf(e.getMessage())));
            }
            settle(address, address + ": " + e.getMessage());
        }
    }

    private synchronized void settle(String address, String state) {
        asked.remove(address);
        states.put(address, PeerText.oneLine(state));
    }

    private synchronized void onResponse(String address, ClientMessage response) {
        hasResponse = true;
        String state = switch (response) {
            case ClientMessage.InitState waiting -> onWaiting(waiting);
            case ClientMessage.Discovered(DiscoveryResponse.Initialized member) -> {
                seenMembers = member.view().addresses().size();
                clusterExists |= member.votes();
                // If a majority has restarted since the first node was approved, one of those must be approved too.
                member.view()
                        .addresses()
                        .values()
                        .forEach(other -> states.putIfAbsent(other, other + " has not responded"));
                yield "it has data, and is waiting for the other initial members";
            }
            case ClientMessage.AdminResponse refusal -> {
                String why = AdminClient.reason(refusal);
                if (RefusalTexts.codeOfResponse(refusal.code(), why) == ErrorCode.DENIED) {
                    denial = address + ": " + PeerText.oneLine(why);
                }
                yield why;
            }
            default -> "its library version does not support init";
        };
        settle(address, address + ": " + state);
    }

    private String onWaiting(ClientMessage.InitState state) {
        clusterExists |= state.clusterExists();
        if (state.runs().isEmpty() || clusterExists) {
            return state.reason();
        } else if (mayHaveLostCluster(state.runs())) {
            return "the members have restarted with empty directories during this call, and may have had data in"
                    + " between. Check their volumes before you run init again";
        }
        approved = state.runs();
        return "its directory is empty, and it has not confirmed the bootstrap yet";
    }

    /**
     * A cluster needs a majority with data. If half of the waiting runs were approved before, that approval has
     * therefore led to no cluster that was lost, and other runs may be approved.
     */
    private boolean mayHaveLostCluster(List<Long> waiting) {
        return approved.isEmpty()
                ? seenMembers > 0 && waiting.size() >= seenMembers
                : 2 * approved.stream().filter(waiting::contains).count() < waiting.size();
    }

    private synchronized PaxosException timedOut(Duration timeout) {
        String details = " within " + Waits.text(timeout) + ":\n  " + String.join("\n  ", states.values());
        if (isNew()) {
            return new PaxosException.OutcomeUnknown("the bootstrap was requested, but no member confirmed it" + details
                    + "\nIt may still succeed. Run init again, with a longer timeout");
        }
        PaxosException failure =
                new PaxosException.Unavailable("nothing was changed, because no cluster could be created" + details);
        states.values().forEach(state -> RefusalTexts.codeOfConnection(state).attachTo(failure));
        return hasResponse ? failure : ErrorCode.NO_RESPONSE.attachTo(failure);
    }
}
