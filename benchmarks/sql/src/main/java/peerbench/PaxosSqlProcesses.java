package peerbench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The members of a SQL database that run as child processes, each as a {@link PaxosSqlMember}. */
final class PaxosSqlProcesses {
    private static final int RESPONSE_SECONDS = 60;
    private static final int EXIT_SECONDS = 20;

    private final Path folder;
    private final String classPath;
    private final List<Proc> members = new ArrayList<>();

    PaxosSqlProcesses(Path folder) {
        this(folder, System.getProperty("java.class.path"));
    }

    PaxosSqlProcesses(Path folder, String classPath) {
        this.folder = folder;
        this.classPath = classPath;
    }

    void start(String... founders) throws IOException {
        for (int id = 1; id <= founders.length; id++) {
            List<String> words = new ArrayList<>(List.of(folder.toString(), Integer.toString(id)));
            words.addAll(List.of(founders));
            members.add(new Proc(
                    Proc.java(jvmFlags(id), classPath, PaxosSqlMember.class, words), Server.log(folder), true));
        }
    }

    private List<String> jvmFlags(int id) {
        String given = System.getenv().getOrDefault("MEMBER_JVM_FLAGS", "");
        String all =
                "-Xmx1g " + JvmFlags.NATIVE_ACCESS + " " + given.replace("{member}", folder.getFileName() + "-" + id);
        return List.of(all.strip().split("\\s+"));
    }

    /** Returns the {@code host:port} of each member. */
    static String[] addresses(String... founders) {
        return Arrays.stream(founders)
                .map(member -> member.substring(member.indexOf('=') + 1))
                .toArray(String[]::new);
    }

    /** Creates the accounts through the first process. */
    void openAccounts(int accounts, long balance) throws Exception {
        members.get(0).ask("open " + accounts + " " + balance, RESPONSE_SECONDS);
    }

    /** Makes the first process the leader, so that a profiler's output for the leader always has the same file name. */
    void makeFirstLeader() throws Exception {
        members.get(0).ask("lead", RESPONSE_SECONDS);
    }

    /** Returns the balances in each process's own copy of the database. */
    List<long[]> balances() throws Exception {
        List<long[]> balances = new ArrayList<>();
        for (Proc member : members) {
            String all = member.ask("balances", RESPONSE_SECONDS).get("balances");
            balances.add(
                    Arrays.stream(all.split(",")).mapToLong(Long::parseLong).toArray());
        }
        return balances;
    }

    /** Lets the JVMs exit normally, so that profilers write their files, and kills those that do not exit in time. */
    void stop() throws IOException, InterruptedException {
        try {
            for (Proc member : members) {
                member.process.getOutputStream().close();
            }
            for (Proc member : members) {
                member.process.waitFor(EXIT_SECONDS, TimeUnit.SECONDS);
            }
        } finally {
            for (Proc member : members) {
                member.kill();
            }
        }
    }
}
