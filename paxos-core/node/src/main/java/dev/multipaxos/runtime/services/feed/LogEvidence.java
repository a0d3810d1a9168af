package dev.multipaxos.runtime.services.feed;

import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Value;
import dev.multipaxos.wire.peer.LogPage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Determines the values of executed slots from the pages of the members' journals. Usually one member knows the chosen
 * value. After a crash of all members, however, the last executed slots may survive only as votes. The rule of phase 1
 * then applies: the slot is known to be chosen, so the vote with the highest ballot in a phase-1 quorum holds the
 * chosen value.
 */
final class LogEvidence {
    private final long fromSlot;
    private final Map<Integer, LogPage> pages = new TreeMap<>();

    /** Creates an instance for pages that begin at a slot, and that are requested after their slots were chosen. */
    LogEvidence(long fromSlot) {
        this.fromSlot = fromSlot;
    }

    void add(int member, LogPage page) {
        pages.put(member, page);
    }

    boolean hasPageOf(int member) {
        return pages.containsKey(member);
    }

    /**
     * {@return the chosen values, up to the first slot that the pages do not decide}
     *
     * @param register the membership as of {@code toSlot} or a later slot
     */
    List<Value> values(long toSlot, Register register, int alpha) {
        List<Value> values = new ArrayList<>();
        for (long slot = fromSlot; slot <= toSlot; slot++) {
            Value value = value(slot, voters(slot, register, alpha));
            if (value == null) {
                break;
            }
            values.add(value);
        }
        return values;
    }

    private @Nullable Value value(long slot, @Nullable Configuration voters) {
        Record.Accepted highest = null;
        long heard = 0;
        for (Map.Entry<Integer, LogPage> page : pages.entrySet()) {
            Record record = page.getValue().records().get(slot);
            if (record instanceof Record.Chosen chosen) {
                return chosen.value();
            } else if (voters != null
                    && voters.contains(page.getKey())
                    && slot <= page.getValue().upTo()) {
                heard |= voters.bit(page.getKey());
                if (record instanceof Record.Accepted vote
                        && (highest == null || highest.ballot().isBelow(vote.ballot()))) {
                    highest = vote;
                }
            }
        }
        return highest != null && voters != null && voters.isPhase1Quorum(heard) ? highest.value() : null;
    }

    /** {@return the members that voted in a slot; null if the register no longer has that configuration} */
    private static @Nullable Configuration voters(long slot, Register register, int alpha) {
        if (register.version() == 0 || slot >= register.version() + alpha) {
            return register.members();
        }
        int changes = register.changes().size();
        return changes == 1 || slot >= register.changes().get(changes - 2).slot() + alpha ? register.former() : null;
    }
}
