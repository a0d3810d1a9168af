package dev.multipaxos.testkit.sim;

import dev.multipaxos.Codec;
import java.nio.ByteBuffer;

/**
 * A command of the application that {@link JobCluster} runs.
 *
 * @param sender identifies one run of one replica, whose commands must be executed in the order of their numbers
 * @param number unique among all jobs, and rising in the order of the calls
 * @param isAdmitted false when the job is proposed; the leader's {@code admit} sets it
 */
record Job(int sender, int number, Kind kind, boolean isAdmitted) {

    enum Kind {
        PLAIN,
        /** Leader work has proposed the job through its term. */
        OF_TERM,
        /** {@code admit} refuses the job. */
        FORBIDDEN,
        /** The job has a large response. */
        LARGE
    }

    private static final int BYTES = 200; // The padding makes the members trim their logs often.

    static final Codec<Job> CODEC = Codec.of(Job::encode, Job::decode);

    Job admitted() {
        return new Job(sender, number, kind, true);
    }

    @SuppressWarnings("EnumOrdinal") // The bytes do not outlive the test.
    private byte[] encode() {
        return ByteBuffer.allocate(BYTES)
                .putInt(sender)
                .putInt(number)
                .putInt(kind.ordinal())
                .putInt(isAdmitted ? 1 : 0)
                .array();
    }

    private static Job decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return new Job(in.getInt(), in.getInt(), Kind.values()[in.getInt()], in.getInt() == 1);
    }
}
