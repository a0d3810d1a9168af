package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;

/**
 * An encoded response of a workload's state machine.
 *
 * @param whole what the caller gets
 * @param compared the result of {@link dev.multipaxos.StateMachine#comparable}
 */
record Response(Bytes whole, Bytes compared) {

    boolean agreesWith(Response other) {
        return compared.equals(other.compared);
    }
}
