package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import java.util.function.Supplier;

/** A standalone node or a host, as the network, the event queue and the faults see it. */
abstract class SimulatedProcess {

    abstract int id();

    /** {@return the host name in the process's address} */
    abstract String hostName();

    /** {@return a number that changes at every start, stop and crash} */
    abstract int incarnationNumber();

    abstract boolean isUp();

    abstract long pausedUntil();

    /** Defers all events of the process until the given time. */
    abstract void pauseUntil(long time);

    abstract SimulatedClock clock();

    abstract SimulatedDisk disk();

    abstract SimulatedTransport transport();

    /** Ends the process at once. A power loss may also discard unsynced data. */
    abstract void crash(boolean powerLost);

    /** Shuts the process down cleanly. */
    abstract void stop();

    /** Wakes the event loop. */
    abstract void wakeLoop();

    /** Adds a step to the trace. */
    abstract void note(Step.Kind kind, Supplier<String> what);

    /** Records that this process has completed a handshake with a peer. */
    void met(int peer) {}

    final void receive(int from, Bytes frame, boolean isBulk) {
        if (!isUp()) {
            return;
        }
        Transport.Receiver receiver = transport().receiver();
        if (isBulk) {
            receiver.onBulk(from, frame);
        } else {
            receiver.onPeer(from, frame);
        }
        receiver.onBurstEnd();
        wakeLoop();
    }

    final void receiveFromClient(long connection, Bytes frame) {
        if (transport().hasClient(connection)) {
            transport().receiver().onClient(connection, frame);
            transport().receiver().onBurstEnd();
            wakeLoop();
        }
    }

    final void clientLeft(long connection) {
        transport().disconnectClient(connection);
        wakeLoop();
    }
}
