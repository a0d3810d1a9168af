package dev.multipaxos.testkit.sim;

import dev.multipaxos.testkit.contract.SnapshotStoreContract;
import dev.multipaxos.testkit.contract.StoragePlace;
import java.util.SplittableRandom;

/**
 * Runs the snapshot contract (the test suite that every snapshot store must pass) against the production storage on a
 * simulated disk, which can lose power and fail.
 */
class SimulatedDiskSnapshotContractTest extends SnapshotStoreContract {

    private final SplittableRandom random = new SplittableRandom(1);

    @Override
    protected StoragePlace newPlace() {
        return new SimulatedPlace(random);
    }
}
