package peerbench;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/** What one process has of a system: a member of each group. Groups are numbered from 0, and count their commands. */
interface Groups extends AutoCloseable {
    /** Creates the groups. It is called once, in each of the three founders at the same time. */
    default void create() throws Exception {}

    /** Opens the groups after a restart, where the system does not do that by itself. */
    default void reopen() throws Exception {}

    boolean leads(int group);

    void write(int group, byte[] command, Client.Done done);

    /** Tells whether a write that has failed in this way may have been executed all the same. */
    default boolean leavesDoubt(Throwable failure) {
        return true;
    }

    /** Tells how many groups have yet to come to rest, in a system whose groups do. */
    default int awake() {
        return 0;
    }

    /** Says who a process is: ids count from 1, the founders have the first three ports, and a newcomer the fourth. */
    record Place(int id, List<Integer> ports, Path folder) {
        static final String LOOPBACK = "127.0.0.1";
        static final int FOUNDERS = 3;

        int port(int member) {
            return ports.get(member - 1);
        }

        String address(int member) {
            return LOOPBACK + ":" + port(member);
        }

        String[] founders() {
            return IntStream.rangeClosed(1, FOUNDERS)
                    .mapToObj(member -> member + "=" + address(member))
                    .toArray(String[]::new);
        }
    }
}
