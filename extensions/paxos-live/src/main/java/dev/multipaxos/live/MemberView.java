package dev.multipaxos.live;

import dev.multipaxos.LogSlot;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.runtime.base.monitoring.StatusText;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Reports the state of one node as maps and lists. Thread-safe. */
final class MemberView implements ProcessView {
    private static final int SLOTS = 64;
    private static final long TIMEOUT_MILLIS = 500;

    private final PaxosNode<?, ?> node;
    private final Events events;

    MemberView(PaxosNode<?, ?> node) {
        this.node = node;
        this.events = new Events(node);
        node.addMeter(events);
        NodeStatus status = node.status(); // The meter has missed the events so far.
        events.leaderChanged(status.leader());
        Throwable failure = status.failure();
        if (failure != null) {
            events.stopped(failure);
        }
    }

    @Override
    public String statusText() {
        return StatusText.write(node.status());
    }

    @Override
    public NodeHealth health() {
        return node.status().health();
    }

    @Override
    public Map<String, Object> report(GroupQuery query) {
        List<Map<String, Object>> slots = slots(); // Read the slots first, so that the status is at least as recent.
        NodeStatus status = node.status();
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("node", status.node());
        fields.put("address", VerdictReport.ownAddress(status));
        fields.put("witness", status.membership().isWitness());
        fields.put("role", status.role());
        fields.put("leader", status.leader());
        fields.put("ballot", status.ballot());
        fields.put("members", status.membership().members());
        fields.put("settled", status.membership().isSettled());
        fields.put("connected", status.peers().connected());
        fields.put("chosenUpTo", status.log().chosenUpTo());
        fields.put("knownUpTo", status.log().knownUpTo());
        fields.put("executedSlot", status.log().executedSlot());
        fields.put("snapshotSlot", status.snapshot().slot());
        fields.put(
                "problems",
                status.health().problems().stream()
                        .map(NodeHealth.Problem::what)
                        .toList());
        fields.put("slots", slots);
        fields.put("events", events.latest());
        return fields;
    }

    /** Returns the last slots, or none if the node has stopped or does not respond in time. */
    private List<Map<String, Object>> slots() {
        try {
            return node.lastSlots(SLOTS).get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS).stream()
                    .map(MemberView::fields)
                    .toList();
        } catch (ExecutionException | TimeoutException e) {
            return List.of();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return List.of();
        }
    }

    private static Map<String, Object> fields(LogSlot slot) {
        return Map.of("slot", slot.slot(), "state", slot.state(), "ballot", slot.ballot(), "voters", slot.voters());
    }

    @Override
    public void close() {
        node.removeMeter(events);
    }
}
