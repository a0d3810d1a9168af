package dev.multipaxos.sql.sqlite;

/** The size limits of statements and transactions. {@code docs/guide/sql.md} lists them. */
public final class SqlLimits {
    /** The largest value or row that a transaction can read or write. */
    public static final int VALUE_BYTES =
            (int) Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 16);

    /** The largest request to another process: the largest value, and room for the statement. */
    public static final int REQUEST_BYTES = 80 << 20;

    /** The most bytes of rows that one request of an interactive transaction returns. */
    public static final int RESULT_BYTES = 80 << 20;

    /**
     * The most bytes of rows that a transaction returns together with its commit, because those rows are replicated in
     * the receipt.
     */
    public static final int RECEIPT_BYTES = 1 << 20;

    /** The most bytes of changed rows in one transaction. */
    public static final long EFFECT_BYTES = 4L << 30;

    private SqlLimits() {}
}
