package peerbench;

import static peerbench.Pairs.timed;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Times the {@code paxos} command and a new member on a large state. Each of them starts in a new JVM. */
final class BulkTimes {
    private static final int LIMIT_SECONDS = 600;

    private final Pairs pairs;
    private final Path folder;
    private final boolean encrypts;
    private final List<String> addresses = new ArrayList<>();
    private int lastId = 2;

    BulkTimes(Pairs pairs, boolean encrypts) {
        this.pairs = pairs;
        this.folder = pairs.folder();
        this.encrypts = encrypts;
    }

    void measure() throws Exception {
        Files.writeString(folder.resolve(BulkMember.SECRET), "0123456789abcdef".repeat(2));
        Files.writeString(folder.resolve(BulkMember.KEYS), "k " + "0123456789abcdef".repeat(4) + "\n");
        for (int i = 0; i < 3; i++) {
            addresses.add("127.0.0.1:" + Server.freePort());
        }
        awaitClassArchive();
        String suffix = encrypts ? "-tls" : "";
        String cluster = " --at " + addresses.getFirst() + (encrypts ? " --secret-file " + BulkMember.SECRET : "");
        Proc members = start(0);
        try {
            members.ask("snapshot", LIMIT_SECONDS);
            paxos("backup --clear-text --to plain" + cluster).seconds();
            pairs.once("status" + suffix, paxos("status" + cluster), paxos("--version"));
            String backup = "backup --to backup" + cluster + (encrypts ? " --keys " + BulkMember.KEYS : "");
            pairs.once(
                    "backup" + suffix, afterDeleting("backup", paxos(backup)), SocketCopy.of(folder.resolve("plain")));
            pairs.once("member" + suffix, () -> addMember(members), SocketCopy.of(folder.resolve("plain")));
        } finally {
            members.kill();
        }
        if (encrypts) {
            String keys = " --keys " + BulkMember.KEYS;
            String restore = "restore --to restored --node 1 --members 1=" + addresses.getFirst();
            pairs.once("verify", paxos("verify backup" + keys), paxos("verify plain"));
            pairs.once(
                    "restore",
                    afterDeleting("restored", paxos(restore + " backup" + keys)),
                    afterDeleting("restored", paxos(restore + " plain")));
        } else {
            String recover = "recover member1 --to recovered --node 1 --members 1=" + addresses.getFirst();
            pairs.once("recover", afterDeleting("recovered", paxos(recover)), SocketCopy.of(folder.resolve("plain")));
        }
    }

    /** The first command starts to create the archive in the background, and the later ones use it. */
    private void awaitClassArchive() throws Exception {
        paxos("--version").seconds();
        for (int waited = 0; ; waited++) {
            try (var files = Files.list(cache().resolve("multipaxos"))) {
                if (files.noneMatch(file -> file.toString().endsWith(".attempt"))) {
                    return;
                }
            }
            Options.require(waited < 1_200, "the class archive in " + cache() + " was not created");
            Thread.sleep(100);
        }
    }

    private static Path cache() {
        return Path.of(System.getProperty("paxos"));
    }

    private Proc start(int id) throws IOException {
        List<String> words = new ArrayList<>(List.of(folder.toString(), "" + pairs.mib(), "" + encrypts, "" + id));
        words.addAll(addresses);
        return Server.java(
                folder, List.of("-Xms512m", "-Xmx2g", "--enable-native-access=ALL-UNNAMED"), BulkMember.class, words);
    }

    private double addMember(Proc members) throws Exception {
        int id = ++lastId;
        Proc added = start(id);
        try {
            added.answer(LIMIT_SECONDS, "the start");
            members.ask("add " + id, LIMIT_SECONDS);
            double seconds =
                    Double.parseDouble(added.answer(LIMIT_SECONDS, "a read").get("seconds"));
            members.ask("remove " + id, LIMIT_SECONDS);
            return seconds;
        } finally {
            added.kill();
            Cluster.delete(folder.resolve("member" + id));
        }
    }

    private Pairs.Timed afterDeleting(String name, Pairs.Timed work) {
        return Pairs.afterDeleting(folder.resolve(name), work);
    }

    private Pairs.Timed paxos(String arguments) {
        List<String> command = new ArrayList<>(List.of(System.getProperty("paxos") + "/bin/paxos"));
        command.addAll(List.of(arguments.split(" ", 0)));
        return timed(() -> {
            ProcessBuilder builder = new ProcessBuilder(command).directory(folder.toFile());
            builder.environment().put("XDG_CACHE_HOME", cache().toString());
            int status = new Proc(builder, Server.log(folder), false).process.waitFor();
            // A cluster of two tolerates no failure, which the status reports with 1.
            Options.require(
                    status == 0 || (status == 1 && arguments.startsWith("status")),
                    "paxos " + arguments + " has failed: see " + Server.log(folder));
        });
    }
}
