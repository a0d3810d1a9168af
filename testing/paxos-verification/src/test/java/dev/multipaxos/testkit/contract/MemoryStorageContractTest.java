package dev.multipaxos.testkit.contract;

/** Runs the storage contract (the test suite that every storage must pass) on the in-memory storage. */
class MemoryStorageContractTest extends DurableStorageContract {

    @Override
    protected StoragePlace newPlace() {
        return new MemoryPlace();
    }
}
