package dev.multipaxos.compatibility;

import dev.multipaxos.Codec;
import dev.multipaxos.codecs.Json;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A command, query or result of a {@link JsonService}. */
sealed interface JsonMessage {

    Codec<JsonMessage> CODEC = Json.codec(JsonMessage.class);

    /**
     * Writes the next number of a lane. The other components cover the types whose JSON form the codec defines. They
     * follow from the lane and the number, so a state machine can check that it has decoded them correctly.
     */
    record Step(String lane, long number, String text, Optional<Instant> time, Map<String, Set<Long>> neighbours)
            implements JsonMessage {

        static Step of(String lane, long number) {
            return new Step(
                    lane,
                    number,
                    Lanes.paddedCommand(lane, number),
                    number % 2 == 0 ? Optional.of(Instant.ofEpochSecond(number, number)) : Optional.empty(),
                    Map.of(lane, Set.of(number - 1, number + 1)));
        }

        void checkIntact() {
            Service.checkEqual("the decoded command", this, of(lane, number));
        }
    }

    /** Asks for the last number of a lane. */
    record LastNumber(String lane) implements JsonMessage {}

    /** Asks for all lanes, in the format of {@link Lanes#text}. */
    record AllLanes() implements JsonMessage {}

    /** The result of every request except a {@link LockCall}. */
    record Text(String value) implements JsonMessage {}

    /** A request to the locks, or their response. */
    record LockCall(String base64) implements JsonMessage {

        static LockCall of(byte[] bytes) {
            return new LockCall(Base64.getEncoder().encodeToString(bytes));
        }

        byte[] bytes() {
            return Base64.getDecoder().decode(base64);
        }
    }
}
