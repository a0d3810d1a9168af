package dev.multipaxos.wire.client;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.HeaderWriter;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.proto.ClientProto;
import dev.multipaxos.wire.proto.ClientProto.ClientHead;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the frame of a {@link ClientMessage.Results} incrementally. This avoids allocating result objects and lists of
 * them. Those allocations would cost 55 bytes of garbage for each command that a leader responds to. The writer is
 * reusable.
 *
 * <p>Not thread-safe.
 */
public final class ResultsWriter {

    /** If a frame had more than this many results, its buffers are discarded instead of reused. */
    private static final int KEPT_MAX = 1_024;

    private HeaderWriter out = new HeaderWriter();
    private List<Bytes> payloads = new ArrayList<>();

    /** Creates a writer with an empty frame. */
    public ResultsWriter() {}

    /**
     * Adds the result of the command with the given session and sequence number.
     *
     * @param payload the result, which is not copied yet
     */
    public void add(long session, long sequence, Status status, Bytes payload) {
        int result = out.begin(ClientProto.Results.RESULTS_FIELD_NUMBER);
        out.fixed64(ClientProto.Result.SESSION_FIELD_NUMBER, session);
        out.int64(ClientProto.Result.SEQUENCE_FIELD_NUMBER, sequence);
        out.int64(ClientProto.Result.STATUS_FIELD_NUMBER, ClientCodec.toNumber(status));
        out.int64(ClientProto.Result.BODY_BYTES_FIELD_NUMBER, payload.length());
        out.end(result);
        payloads.add(payload);
    }

    /**
     * Records the slot that the results reflect. Call this after the last result.
     *
     * @param slot the last slot in which one of the commands was executed; 0 if none was
     */
    public void slot(long slot) {
        out.int64(ClientProto.Results.SLOT_FIELD_NUMBER, slot);
    }

    /** {@return the head of the frame, as {@link ClientCodec#head} encodes it} */
    public Bytes head() {
        HeaderWriter head = new HeaderWriter(out.size());
        int results = head.begin(ClientHead.RESULTS_FIELD_NUMBER);
        head.fields(out);
        head.end(results);
        return head.finish();
    }

    /** {@return the body, which is all payloads concatenated} The payloads are copied if there are several. */
    public Bytes body() {
        return HeaderFields.concatenated(payloads);
    }

    /** Resets the writer for the next frame. */
    public void clear() {
        if (payloads.size() > KEPT_MAX) {
            out = new HeaderWriter();
            payloads = new ArrayList<>();
        } else {
            out.clear();
            payloads.clear();
        }
    }
}
