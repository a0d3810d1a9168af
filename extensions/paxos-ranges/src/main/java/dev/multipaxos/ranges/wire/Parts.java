package dev.multipaxos.ranges.wire;

import dev.multipaxos.ranges.proto.RangesProto.Keys;
import dev.multipaxos.ranges.proto.RangesProto.Part;
import dev.multipaxos.ranges.proto.RangesProto.Reservation;
import dev.multipaxos.ranges.proto.RangesProto.Update;

/** Utilities for the part of a transaction in one range. */
public final class Parts {

    private Parts() {}

    /** {@return the keys that a part reads and writes} */
    public static Reservation.Builder keysOf(Part part) {
        Reservation.Builder keys = Reservation.newBuilder();
        part.getReadsList().forEach(read -> keys.addReads(read.getKeys()));
        part.getWritesList().forEach(write -> keys.addWrites(write.getKey()));
        for (Update update : part.getUpdatesList()) {
            if (update.getWrites()) {
                keys.addWrites(update.getKey());
            } else {
                keys.addReads(Keys.newBuilder().setStart(update.getKey()));
            }
        }
        return keys;
    }
}
