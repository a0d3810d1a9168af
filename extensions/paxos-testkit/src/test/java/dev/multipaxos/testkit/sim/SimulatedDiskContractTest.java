package dev.multipaxos.testkit.sim;

import dev.multipaxos.testkit.contract.DurableStorageContract;
import dev.multipaxos.testkit.contract.StoragePlace;
import java.util.SplittableRandom;

/**
 * Runs the storage contract (the test suite that every storage must pass) against the production storage on a simulated
 * disk, which can lose power and fail.
 */
class SimulatedDiskContractTest extends DurableStorageContract {

    private final SplittableRandom random = new SplittableRandom(1);

    @Override
    protected StoragePlace newPlace() {
        return new SimulatedPlace(random);
    }
}
