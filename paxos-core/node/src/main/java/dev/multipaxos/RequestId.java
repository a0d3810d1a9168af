package dev.multipaxos;

import dev.multipaxos.wire.PeerText;
import java.util.Objects;
import java.util.UUID;

/**
 * Identifies one request in a {@link RequestTable}. The caller creates the id once, and sends it with every attempt.
 *
 * @param createdMillis when the id was created, in milliseconds since 1970
 * @param unique distinguishes the ids that were created in the same millisecond
 */
public record RequestId(long createdMillis, UUID unique) {
    /**
     * Validates the components.
     *
     * @throws NullPointerException if {@code unique} is null
     */
    public RequestId {
        Objects.requireNonNull(unique, "unique");
    }

    /** {@return a new id with the current time} */
    public static RequestId create() {
        return new RequestId(System.currentTimeMillis(), UUID.randomUUID());
    }

    /**
     * Parses an id.
     *
     * @param text a result of {@link #toString}
     * @return the id
     * @throws IllegalArgumentException if the text is not an id
     */
    public static RequestId parse(String text) {
        int colon = text.indexOf(':');
        // The JDK's parsers would repeat unprintable characters in their exceptions.
        if (colon < 0 || !PeerText.oneLine(text).equals(text)) {
            throw new IllegalArgumentException(
                    "the request id " + PeerText.quoted(text) + " must have the form MILLIS:UUID");
        }
        return new RequestId(Long.parseLong(text.substring(0, colon)), UUID.fromString(text.substring(colon + 1)));
    }

    @Override
    public String toString() {
        return createdMillis + ":" + unique;
    }
}
