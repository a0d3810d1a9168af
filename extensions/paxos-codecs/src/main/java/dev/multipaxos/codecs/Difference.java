package dev.multipaxos.codecs;

import org.jspecify.annotations.Nullable;

/**
 * The place at which a decoded value differs from the proposed value.
 *
 * @param path the fields and indexes that lead to the place, such as {@code .items[2].price}
 * @param proposed a description of the proposed value at that place
 * @param decoded a description of the decoded value
 * @param advice what the application can do about the difference
 */
record Difference(String path, String proposed, String decoded, String advice) {
    private static final int TEXT_CHARS_MAX = 60;

    static Difference of(@Nullable Object proposed, @Nullable Object decoded) {
        return new Difference(
                "",
                describe(proposed),
                describe(decoded),
                "Propose a value that JSON preserves, for example in a field of exactly its type and without an"
                        + " initializer");
    }

    /** Describes a map or set that has lost entries. */
    static Difference ofMerged(String container, int proposedSize, int decodedSize) {
        return new Difference(
                "",
                "a " + container + " of size " + proposedSize,
                "one of size " + decodedSize,
                "Keys and elements merge if they sort as equal or have the same JSON. Use a list, or normalize them,"
                        + " as stripTrailingZeros does for a BigDecimal");
    }

    Difference below(String step) {
        return new Difference(step + path, proposed, decoded, advice);
    }

    /** Describes a value. The text of strings and objects is left out, because it may be confidential or huge. */
    private static String describe(@Nullable Object value) {
        if (value == null) {
            return "null";
        }
        String name = value.getClass().getSimpleName();
        String type = name.isEmpty() ? value.getClass().getName() : name;
        return value instanceof Number || value instanceof Boolean || value instanceof Enum
                ? type + " " + shortText(value)
                : "a value of type " + type;
    }

    static String shortText(@Nullable Object value) {
        String text = String.valueOf(value);
        return text.length() <= TEXT_CHARS_MAX ? text : text.substring(0, TEXT_CHARS_MAX) + "...";
    }

    @Override
    public String toString() {
        return path + " is " + proposed + ", but would be decoded as "
                + (decoded.equals(proposed) ? "another value of that type" : decoded) + ". " + advice;
    }
}
