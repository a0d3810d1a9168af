package dev.multipaxos.rocksdb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.multipaxos.StoreFailedException;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Env;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.MergeOperator;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksMemEnv;
import org.rocksdb.StringAppendOperator;

/**
 * Identifies a merge operator by what determines its results. Parameters that only tune an operator are left out.
 *
 * @param name the name of the operator
 * @param delimiter the delimiter of a {@code StringAppendOperator}, with one character per byte; null if the operator
 *     has none or it is not known
 */
record MergeOperatorId(String name, @Nullable String delimiter) {
    private static final String APPEND = "StringAppendOperator";
    private static final Pattern WITH_PARAMETERS = Pattern.compile("\\{id=([^;]*);(.*)}", Pattern.DOTALL);
    private static final Pattern DELIMITER = Pattern.compile("delimiter=(.*);", Pattern.DOTALL);
    private static final Map<MergeOperator, String> DELIMITERS = Collections.synchronizedMap(new WeakHashMap<>());

    /**
     * Parses the value of {@code merge_operator} in an OPTIONS file.
     *
     * @param recordsDelimiters whether the file's version of RocksDB writes every delimiter that is not empty
     */
    static MergeOperatorId parse(String value, boolean recordsDelimiters) {
        Matcher parts = WITH_PARAMETERS.matcher(value);
        if (!parts.matches()) {
            return new MergeOperatorId(value, value.equals(APPEND) && recordsDelimiters ? "" : null);
        }
        Matcher delimiter = DELIMITER.matcher(parts.group(2));
        return new MergeOperatorId(parts.group(1), delimiter.matches() ? delimiter.group(1) : null);
    }

    /** {@return an id that tells Java objects apart} Its name need not be the one that RocksDB records. */
    static MergeOperatorId of(MergeOperator operator) {
        return operator instanceof StringAppendOperator
                ? new MergeOperatorId(APPEND, DELIMITERS.computeIfAbsent(operator, MergeOperatorId::findDelimiter))
                : new MergeOperatorId(operator.getClass().getName(), null);
    }

    /** The Java API has no getter for the delimiter, so this method appends two empty values in memory. */
    private static String findDelimiter(MergeOperator operator) {
        byte[] empty = {};
        try (Env memory = new RocksMemEnv(Env.getDefault());
                Options options = new Options()
                        .setEnv(memory)
                        .setCreateIfMissing(true)
                        .setInfoLogLevel(InfoLogLevel.HEADER_LEVEL)
                        .setMergeOperator(operator);
                RocksDB db = RocksDB.open(options, "/delimiter")) {
            db.put(empty, empty);
            db.merge(empty, empty);
            return new String(db.get(empty), ISO_8859_1);
        } catch (RocksDBException e) {
            throw new StoreFailedException(
                    "the " + APPEND + " of withFamilyOptions does not work. RocksDB reports: " + e.getMessage(), e);
        }
    }

    /** {@return whether another operator gives the results of this recorded one} */
    boolean admits(MergeOperatorId other) {
        return name.equals(other.name) && (delimiter == null || delimiter.equals(other.delimiter));
    }

    /** {@return whether the Java API can pass the delimiter, if there is one, to RocksDB unchanged} */
    boolean hasSettableDelimiter() {
        return delimiter == null || delimiter.length() == 1 || JniStrings.decode(delimiter) != null;
    }

    /**
     * Sets this operator, if RocksDB has it built in. The caller must check {@link #hasSettableDelimiter} first, and
     * owns the native object that is returned.
     */
    @Nullable
    MergeOperator setIn(FamilyOptions options) {
        if (!name.equals(APPEND) || delimiter == null) {
            options.setMergeOperatorName(name);
            return null;
        }
        // RocksDB cannot parse all the delimiters that it writes, such as a semicolon or a space.
        MergeOperator operator = delimiter.length() == 1
                ? new StringAppendOperator(delimiter.charAt(0))
                : new StringAppendOperator(Objects.requireNonNull(JniStrings.decode(delimiter)));
        options.setMergeOperator(operator);
        return operator;
    }

    @Override
    public String toString() {
        return delimiter == null ? name : name + " with the delimiter \"" + delimiter + "\"";
    }
}
