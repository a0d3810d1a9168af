package dev.multipaxos.transport.netty.server;

import java.util.Arrays;

/** A fault of one member of a {@link MemoryCluster}, which lasts until the end of the test. */
enum Outage {
    KILLED,
    PAUSED,
    CUT_FROM_MEMBERS,
    CUT_FROM_CLIENTS,
    CANNOT_SEND,
    CANNOT_RECEIVE,
    HUNG_DISK,
    HUNG_APPLY,
    HUNG_QUERY,
    LOSES_PACKETS;

    /** The share of its packets that a member loses. */
    static final double LOSS = 0.3;

    /** {@return whether the other members get no response from the victim} */
    boolean silences() {
        return switch (this) {
            case KILLED, PAUSED, CUT_FROM_MEMBERS, CANNOT_SEND, CANNOT_RECEIVE -> true;
            case CUT_FROM_CLIENTS, HUNG_DISK, HUNG_APPLY, HUNG_QUERY, LOSES_PACKETS -> false;
        };
    }

    void strike(MemoryCluster<?> cluster, MemoryServer victim) {
        switch (this) {
            case KILLED -> victim.kill();
            case PAUSED -> victim.isPaused = true;
            case CUT_FROM_MEMBERS -> cluster.setCutOff(victim, true);
            case CUT_FROM_CLIENTS -> {
                cluster.isCut[victim.id][MemoryProcess.CLIENT] = true;
                cluster.isCut[MemoryProcess.CLIENT][victim.id] = true;
            }
            case CANNOT_SEND -> Arrays.fill(cluster.isCut[victim.id], true);
            case CANNOT_RECEIVE -> Arrays.stream(cluster.isCut).forEach(from -> from[victim.id] = true);
            case HUNG_DISK -> victim.isDiskHung = true;
            case HUNG_APPLY -> victim.hangInNextTask();
            case HUNG_QUERY -> victim.hangInQuery();
            case LOSES_PACKETS -> {
                victim.outboundLoss = LOSS;
                victim.inboundLoss = LOSS;
            }
        }
    }
}
