package dev.multipaxos.util;

import org.jspecify.annotations.Nullable;

/**
 * The text of a {@code host:port} address, split at its last colon. The parts are not validated, because each transport
 * has its own rules for hosts.
 */
public record AddressParts(String host, String port) {
    public static final int PORT_MAX = 65_535;

    /** {@return the parts; null if the text has no colon} */
    public static @Nullable AddressParts split(String text) {
        int colon = text.lastIndexOf(':');
        return colon < 0 ? null : new AddressParts(text.substring(0, colon), text.substring(colon + 1));
    }

    /** {@return the port, which may exceed {@link #PORT_MAX}; -1 unless it consists of one to five digits} */
    public int portNumber() {
        return port.matches("[0-9]{1,5}") ? Integer.parseInt(port) : -1;
    }

    /** {@return whether a character is an unusual space or a format character, such as the byte-order mark} */
    public static boolean isInvisible(int character) {
        return Character.getType(character) == Character.FORMAT
                || (Character.isSpaceChar(character) && character != ' ');
    }
}
