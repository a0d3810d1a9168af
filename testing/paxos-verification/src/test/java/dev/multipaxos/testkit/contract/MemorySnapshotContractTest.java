package dev.multipaxos.testkit.contract;

/** Runs the snapshot contract (the test suite that every snapshot store must pass) on the in-memory storage. */
class MemorySnapshotContractTest extends SnapshotStoreContract {

    @Override
    protected StoragePlace newPlace() {
        return new MemoryPlace();
    }
}
