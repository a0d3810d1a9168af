package dev.multipaxos.operator;

import dev.multipaxos.core.Record;
import dev.multipaxos.wire.FoundingRecord;
import dev.multipaxos.wire.FoundingRecordCodec;
import java.io.Closeable;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a cluster had chosen up to some slot: a snapshot, and the log behind it. */
interface Past extends Closeable {

    /** Takes what is chosen, slot by slot. */
    interface Visitor {
        /** {@return whether it wants the next slot, too} */
        boolean chosen(Record.Chosen slot) throws IOException;
    }

    /** {@return what the cluster was founded with} */
    FoundingRecord founding();

    /** {@return the member whose copy it is} */
    int node();

    /** {@return whether choices are among it that only this member's votes speak for} */
    boolean isRescued();

    /** {@return the last slot of the snapshot; 0 if there is none, and the log begins with the first slot} */
    long snapshotSlot();

    /** {@return the log time behind the snapshot} */
    long snapshotTimeMillis();

    /** {@return what is in the snapshot, from its begin, for the caller to close; null if there is none} */
    @Nullable
    InputStream snapshot() throws IOException;

    /** Shows the slots behind the snapshot, as far as they are there without a gap. May be called again. */
    void log(Visitor visitor) throws IOException;

    /** {@return which slots should be there and are not, for people, after the log was shown to its end; else empty} */
    String missing();

    /** {@return other things that the operator should know, after the log was shown} */
    List<String> warnings();

    /** {@return a time before which all acknowledged commands are here, unless slots are {@link #missing}} */
    default long completeMillis() {
        return 0;
    }

    /** {@return the id of the cluster} */
    default long cluster() {
        return FoundingRecordCodec.clusterId(FoundingRecordCodec.encode(founding()));
    }

    /** {@return a stream that lets something else go when it is closed} */
    static InputStream closing(InputStream in, Closeable what) {
        return new FilterInputStream(in) {
            @Override
            public void close() throws IOException {
                what.close();
            }
        };
    }
}
