package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.group.Wiring;
import java.util.SplittableRandom;

/**
 * Says whether a process has started with another {@code responseFormat} or Java version than usual. Each style has
 * other responses, so a member that compares the checksums of two styles raises an alarm.
 */
enum ResponseStyle {
    USUAL,
    OTHER_FORMAT,
    OTHER_JAVA;

    /** {@return the style of one start of a process} The choice draws nothing from the run's random generators. */
    static ResponseStyle of(long seed, int process, int start) {
        return Swarm.variesResponses(seed)
                ? values()[new SplittableRandom(SimulatedCluster.mix(seed, process, start)).nextInt(values().length)]
                : USUAL;
    }

    int responseFormat(int usual) {
        return this == OTHER_FORMAT ? usual ^ (1 << 30) : usual;
    }

    int javaVersion() {
        return Wiring.DIRECT.javaVersion() + (this == OTHER_JAVA ? 1 : 0);
    }

    /** {@return the bytes that the library compares} */
    Bytes applyTo(Bytes compared) {
        return this == USUAL ? compared : SimulatedTransport.frame(compared, Bytes.utf8(name()));
    }
}
