package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.sqlite.SqlFailure;
import java.util.ArrayList;
import java.util.List;

/**
 * Tracks the child tables that a DROP TABLE of their parent has changed through a foreign key action. Applications
 * often rebuild a table by copying it and dropping the original. With foreign keys on, that would silently lose the
 * child's rows, so the commit is refused unless the child is dropped too. A child is identified by its rowid in {@code
 * sqlite_schema}, which a rename keeps. Positions are byte offsets in the {@link EffectLog}.
 */
final class DropCascades {
    private static final long NEVER = Long.MAX_VALUE;

    private static final class Cascade {
        final String parent;
        final Catalog.Entry child;
        final long position;
        long childDroppedAt = NEVER;

        Cascade(String parent, Catalog.Entry child, long position) {
            this.parent = parent;
            this.child = child;
            this.position = position;
        }
    }

    private final List<Cascade> cascades = new ArrayList<>();

    /**
     * Records a DROP TABLE.
     *
     * @param changed the other tables whose rows the statement has changed
     * @param after the schema after the statement
     */
    void dropped(String table, List<String> changed, Catalog after, long position) {
        for (Cascade cascade : cascades) {
            if (cascade.childDroppedAt == NEVER
                    && after.entries().stream().noneMatch(entry -> entry.rowid() == cascade.child.rowid())) {
                cascade.childDroppedAt = position;
            }
        }
        for (Catalog.Entry entry : after.entries()) {
            if (entry.isApplicationTable() && changed.contains(entry.name())) {
                cascades.add(new Cascade(table, entry, position));
            }
        }
    }

    /** Forgets the statements from a position on, which have been rolled back. */
    void discardFrom(long position) {
        cascades.removeIf(cascade -> cascade.position >= position);
        for (Cascade cascade : cascades) {
            if (cascade.childDroppedAt >= position) {
                cascade.childDroppedAt = NEVER;
            }
        }
    }

    /**
     * Checks a transaction that is about to commit.
     *
     * @throws SqlFailure if a changed child table has not been dropped
     */
    void check() {
        for (Cascade cascade : cascades) {
            if (cascade.childDroppedAt == NEVER) {
                throw refusal(cascade.parent, cascade.child.name());
            }
        }
    }

    private static SqlFailure refusal(String parent, String child) {
        return SqlFailure.refused("DROP TABLE " + parent + " would delete or change the rows of " + child
                        + " through a foreign key with an ON DELETE action. To rebuild the table, run PRAGMA"
                        + " foreign_keys=OFF before the transaction or at the start of the migration, and also PRAGMA"
                        + " legacy_alter_table=ON if the old table is renamed first. To discard the rows, delete them"
                        + " from " + parent + " first")
                .rolledBack();
    }
}
