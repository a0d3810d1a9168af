package dev.multipaxos.testkit.sim;

import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Message;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.storage.disk.Disk;
import java.util.function.LongConsumer;

/**
 * Hooks that let a test inject a bug, in order to verify that the simulation detects the bug. All hooks act at the
 * boundaries between a node's components, never inside a component.
 */
interface FaultHook {

    /** Plants no bug. */
    FaultHook NONE = new FaultHook() {};

    /** Wraps the disk that the storage uses. */
    default Disk disk(int node, Disk disk) {
        return disk;
    }

    /** Wraps the storage that the node uses. */
    default DurableStorage storage(int node, DurableStorage storage) {
        return storage;
    }

    /** Wraps the journal that the driver uses. {@code durable} reports the disk's progress to the driver. */
    default Driver.Journal journal(int node, Driver.Journal journal, LongConsumer durable) {
        return journal;
    }

    /** Replaces the configuration that a node is given. */
    default Configuration configuration(int node, Configuration configuration) {
        return configuration;
    }

    /** Replaces an arriving message. */
    default Message arrives(int from, int to, Message message) {
        return message;
    }

    /** Called before a node starts from this disk. */
    default void starts(int node, SimulatedDisk disk) {}
}
