package dev.multipaxos;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tells the library where a store is, and its condition. A store is the place, outside the data directory, in
 * which state machines keep their state. A node asks its state machine. A host asks the factory of each group type,
 * and the state machines of its groups. The directory of a {@link StoreFactory} stands for all stores of that factory.
 * The results appear in {@link NodeStatus.Storage#stores} and in the {@linkplain NodeHealth health}.
 *
 * <p>Any thread may call these methods at any time, even before the store is opened and after it is closed. Only
 * {@link #checkStoreFiles} may block.
 */
public interface StoreReporter {

    /**
     * {@return the directory that holds the store's files; null, the default, if there is none or it is unknown} The
     * result must not change. The library monitors the free space of the directory's volume.
     */
    default @Nullable Path storeDirectory() {
        return null;
    }

    /**
     * {@return why the store refuses new data; empty, the default, while it accepts data} The text should name the
     * limit and the setting that changes it. Health reports the text as {@link NodeHealth.Reason#STORE_FULL}.
     */
    default String storeFullReason() {
        return "";
    }

    /**
     * {@return the long transactions or reads that keep the store from writing or from freeing space; empty by default}
     * Each text describes one cause, without the application's values. Health reports it as {@link
     * NodeHealth.Reason#STORE_BLOCKED}.
     */
    default List<String> storeBlockers() {
        return List.of();
    }

    /**
     * Checks that a restart would find the files that the open store uses. The library calls this method on a
     * background thread, at most once a second for health, and before it answers whether a member is safe to stop. The
     * method may access the disk, but should leave a repair to another thread.
     *
     * @return what is lost, and the remedy; empty, the default, if nothing is lost or the store is not open. The
     *     library logs the text, health reports {@link NodeHealth.Reason#STORAGE_DAMAGED}, and the member is not safe
     *     to stop. An exception counts as a loss, and so does a call that has not returned after two seconds
     */
    default String checkStoreFiles() {
        return "";
    }
}
