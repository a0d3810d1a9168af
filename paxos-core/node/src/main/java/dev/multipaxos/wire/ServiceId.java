package dev.multipaxos.wire;

import dev.multipaxos.bytes.Bytes;

/** Names the receiver of a request that is served outside the log. The codecs derive it from the bytes of a request. */
public record ServiceId(String name) {

    /** The application's state machine: its queries, and its {@code RequestService}. */
    public static final ServiceId STATE_MACHINE = new ServiceId("state machine");

    public static final ServiceId FEED = new ServiceId("change feed");
    public static final ServiceId LOCKS = new ServiceId("locks");

    /** The first byte of a lock call, which is the tag of field 15. The requests of the feed have no such field. */
    private static final byte LOCK_CALL_TAG = 15 << 3 | 2;

    /** {@return the service of a request that a client sends in the field {@code feed}} */
    public static ServiceId ofFeedField(Bytes request) {
        return request.length() > 0 && request.array()[request.offset()] == LOCK_CALL_TAG ? LOCKS : FEED;
    }
}
