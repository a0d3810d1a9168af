package dev.multipaxos.codecs;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import dev.multipaxos.bytes.Bytes;

/**
 * Makes Jackson treat {@link Bytes} like a byte array. Unlike a serializer, a mix-in yields to both the serializer and
 * the mix-in that an application may have registered for the class.
 */
@JsonAutoDetect(fieldVisibility = Visibility.NONE)
abstract class BytesMixIn {

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    static Bytes wrap(byte[] array) {
        return Bytes.wrap(array);
    }

    @JsonValue
    abstract byte[] toArray();
}
