package dev.multipaxos.testkit.contract;

/** Runs the snapshot contract on the in-memory storage. */
class MemorySnapshotContractTest extends SnapshotStoreContract {

    @Override
    protected StoragePlace newPlace() {
        return new MemoryPlace();
    }
}
