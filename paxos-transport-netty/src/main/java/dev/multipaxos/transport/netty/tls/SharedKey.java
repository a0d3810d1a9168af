package dev.multipaxos.transport.netty.tls;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A secret or a token. It proves one identity, and knows the public keys of those that it accepts. Immutable. */
public sealed interface SharedKey permits Secret, Token {

    DerivedIdentity identity();

    /** {@return the private key of {@link #identity}} */
    byte[] seed();

    /** {@return the 32 bytes of a peer's public key; null if this key cannot check such a peer} */
    byte @Nullable [] publicKeyOf(DerivedIdentity peer);

    /**
     * Splits a list at its commas and line ends. White space and byte-order marks around an entry are dropped, because
     * files add them.
     *
     * @param what "secret" or "token", for the message
     * @throws IllegalArgumentException if the list is null or has no entry
     */
    static List<String> entries(@Nullable String list, String what) {
        List<String> entries = list == null
                ? List.of()
                : Stream.of(list.replace("\uFEFF", "").split("[,\\r\\n]", -1))
                        .map(String::strip)
                        .filter(entry -> !entry.isEmpty())
                        .toList();
        if (entries.isEmpty()) {
            throw new IllegalArgumentException("the " + what + " is " + (list == null ? "not set" : "empty")
                    + ": check the variable or the file that should hold it");
        }
        return entries;
    }
}
