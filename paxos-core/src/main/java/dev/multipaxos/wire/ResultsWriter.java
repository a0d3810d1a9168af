package dev.multipaxos.wire;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.ClientMessage.Status;
import dev.multipaxos.wire.proto.ClientProto;
import dev.multipaxos.wire.proto.ClientProto.ClientHead;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes the frame of a {@link ClientMessage.Results}, result by result: an object for each, and lists of them, were 55 bytes of garbage
 * for each command that a leader answers. Can be used again.
 *
 * <p>Not thread-safe.
 */
public final class ResultsWriter {

    /** More than so many results are no reason to keep the room for so many. */
    private static final int KEPT_MAX = 1_024;

    private HeadWriter out = new HeadWriter();
    private List<Bytes> payloads = new ArrayList<>();

    /** Begins an empty frame. */
    public ResultsWriter() {}

    /**
     * Adds a result.
     *
     * @param session as in the command
     * @param sequence as in the command
     * @param status how it ended
     * @param payload the answer, not copied yet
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
     * Says what has been seen, behind the last result.
     *
     * @param slot the last slot in which one of the commands was executed; 0: none was
     */
    public void slot(long slot) {
        out.int64(ClientProto.Results.SLOT_FIELD_NUMBER, slot);
    }

    /** {@return the first part of the frame, as {@link ClientCodec#head} makes it} */
    public Bytes head() {
        HeadWriter head = new HeadWriter(out.size());
        int results = head.begin(ClientHead.RESULTS_FIELD_NUMBER);
        head.fields(out);
        head.end(results);
        return head.finish();
    }

    /** {@return the second part: all payloads, copied one after the other unless there is but one} */
    public Bytes body() {
        return Head.concatenated(payloads);
    }

    /** Begins the next frame. */
    public void clear() {
        if (payloads.size() > KEPT_MAX) {
            out = new HeadWriter();
            payloads = new ArrayList<>();
        } else {
            out.clear();
            payloads.clear();
        }
    }
}
