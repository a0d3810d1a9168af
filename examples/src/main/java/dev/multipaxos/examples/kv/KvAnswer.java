package dev.multipaxos.examples.kv;

import java.util.List;

/** A response of the store. Each change to the store has a revision number, counting from 1. */
public sealed interface KvAnswer {

    /**
     * The write was applied.
     *
     * @param revision the revision of the write
     */
    record Written(long revision) implements KvAnswer {}

    /**
     * The key exists.
     *
     * @param value its value
     * @param revision the revision of its last change
     */
    record Found(String value, long revision) implements KvAnswer {}

    /** The key is absent. If the request was a delete, it had no effect. */
    record NotFound() implements KvAnswer {}

    /** The key has not changed since the revision given in the request. */
    record Unchanged() implements KvAnswer {}

    /**
     * A compare-and-set had no effect, because the key is not in the expected state.
     *
     * @param value the key's current value, or an empty string if the key is absent
     * @param revision the revision of the key's last change, or 0 if the key is absent
     */
    record Conflict(String value, long revision) implements KvAnswer {}

    /**
     * One entry of a page.
     *
     * @param key the key
     * @param value its value
     * @param revision the revision of its last change
     */
    record Item(String key, String value, long revision) {}

    /**
     * A page of entries in ascending key order.
     *
     * @param items the entries
     * @param more whether more entries follow this page
     */
    record Page(List<Item> items, boolean more) implements KvAnswer {
        /** Makes an immutable copy of the list. */
        public Page {
            items = List.copyOf(items);
        }
    }

    /**
     * A server's view of its own role and progress.
     *
     * @param node the server's node id
     * @param leads whether the server is the leader
     * @param leader the id of the leader that the server knows, or 0 if none
     * @param executedSlot the last slot that the server executed; the value may be out of date by a few ticks of the
     *     node's timer
     */
    record Member(int node, boolean leads, int leader, long executedSlot) {}

    /**
     * A server's status and a summary of its content. Servers that have reached the same revision have the same content
     * and the same content hash.
     *
     * @param member the server
     * @param revision the revision of the last change
     * @param keys the number of keys
     * @param contentHash the hash of all keys, values and revisions
     */
    record ServerStatus(Member member, long revision, int keys, long contentHash) implements KvAnswer {}

    /**
     * The command was rejected and had no effect.
     *
     * @param reason a description of the problem and how to fix it
     */
    record Refused(String reason) implements KvAnswer {}
}
