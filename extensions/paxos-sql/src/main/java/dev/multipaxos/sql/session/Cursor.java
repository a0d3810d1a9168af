package dev.multipaxos.sql.session;

import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.HeapBudget;
import java.util.Collections;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/** The result of a statement. The rows of a query on a snapshot are fetched page by page. */
public final class Cursor implements AutoCloseable {

    /** Supplies the remaining pages of a result. */
    interface Pages {
        /** {@return the page that follows the first {@code position} rows} */
        Response fetch(long position, int fetchSize);

        void close();
    }

    private final Result head;
    private final @Nullable LastRowid rowid;
    private @Nullable Pages pages; // null once the last page has arrived
    private Iterator<Row> page;
    private long position;
    private int fetchSize;

    Cursor(Result head, @Nullable Pages pages, int fetchSize) {
        this.head = head;
        this.rowid = head.hasLastRowid() ? new LastRowid(head.getLastRowid()) : null;
        this.pages = pages;
        this.page = head.getRowsList().iterator();
        this.fetchSize = fetchSize;
    }

    /** {@return a cursor over a complete result} */
    public static Cursor of(Result result) {
        return new Cursor(result, null, 0);
    }

    /** {@return the columns and the number of changed rows} Only statements that return rows have columns. */
    public Result head() {
        return head;
    }

    /**
     * {@return the rowid after an INSERT; null for other statements} Unlike the rowid in {@link #head}, this one is
     * updated when the transaction is replayed.
     */
    public @Nullable LastRowid rowid() {
        return rowid;
    }

    public boolean hasMorePages() {
        return pages != null;
    }

    /** {@return whether {@link #next} has to fetch a page} */
    public boolean needsFetch() {
        return pages != null && !page.hasNext();
    }

    /** Sets the maximum number of rows in each further page; 0 for as many as fit. */
    public void setFetchSize(int rows) {
        fetchSize = rows;
    }

    /**
     * {@return the next row; null after the last}
     *
     * @throws SqlFailure if the query fails, or its snapshot was lost in a failover
     * @throws PaxosException if the cluster does not respond
     */
    public @Nullable Row next() {
        while (!page.hasNext()) {
            if (pages == null) {
                return null;
            }
            Response response = pages.fetch(position, fetchSize);
            page = response.getResults(0).getRowsList().iterator();
            pages = response.getMore() ? pages : null;
        }
        position++;
        return page.next();
    }

    /**
     * Reads all rows.
     *
     * @throws SqlFailure if they do not fit into the heap
     */
    public Result toResult() {
        if (pages == null && position == 0) {
            return head;
        }
        HeapBudget heap = new HeapBudget();
        Result.Builder all = head.toBuilder().clearRows();
        try (Cursor rows = this) {
            for (Row row = rows.next(); row != null; row = rows.next()) {
                heap.add(row);
                all.addRows(row);
            }
        }
        return all.build();
    }

    @Override
    public void close() {
        Pages open = pages;
        pages = null;
        page = Collections.emptyIterator();
        if (open != null) {
            open.close();
        }
    }
}
