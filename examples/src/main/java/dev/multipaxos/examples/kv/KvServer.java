package dev.multipaxos.examples.kv;

import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.live.LivePage;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Runs one member of the store until the process is terminated. */
@Command(
        name = "server",
        description = "Runs one member of the store in the foreground.",
        sortOptions = false,
        footer = {
            "",
            "On separate machines, start each server like this, and then run 'paxos init' once:",
            "  kv server --cluster db1:7001,db2:7001,db3:7001 --address db1:7001 \\",
            "      --secret-file secret --data /var/lib/kv"
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class KvServer implements Callable<Integer> {

    @Option(
            names = "--id",
            description = "This member's id. With --join, it must be an id that no member has ever had, and it"
                    + " defaults to the next free id.")
    private int id;

    @Option(
            names = "--members",
            split = ",",
            paramLabel = "ID=HOST:PORT",
            description = "All initial members, including this one. The list must be the same on each of them."
                    + " A new store with this option must be on loopback addresses.")
    private List<String> members = List.of();

    @Option(
            names = "--cluster",
            split = ",",
            paramLabel = "HOST:PORT",
            description = "Instead of --id and --members: the addresses of all servers, which then choose their ids.")
    private List<String> cluster = List.of();

    @Option(
            names = "--join",
            split = ",",
            paramLabel = "HOST:PORT",
            description = "Instead of --members: one or more servers of a running store. This server copies their"
                    + " data, and becomes a member through 'kv members add' or 'kv members replace'.")
    private List<String> join = List.of();

    @Option(
            names = "--address",
            paramLabel = "HOST:PORT",
            description = "With --cluster or --join: the address at which the other servers reach this one.")
    private @Nullable String address;

    @Option(
            names = "--secret-file",
            paramLabel = "FILE",
            description = "The secret that all servers share. Addresses other than loopback need it.")
    private @Nullable Path secretFile;

    @Option(names = "--data", required = true, paramLabel = "DIR", description = "Where the member keeps its journal.")
    private Path data;

    @Option(
            names = "--bind",
            paramLabel = "HOST:PORT",
            description = "The address to listen on, if it differs from the member's address.")
    private @Nullable String bind;

    @Option(
            names = "--segment-mib",
            paramLabel = "N",
            description = "The size of a journal segment in MiB (default: ${DEFAULT-VALUE}).")
    private int segmentMib = FileStorage.SEGMENT_BYTES_DEFAULT >> 20;

    @Option(
            names = "--snapshot-every-mib",
            paramLabel = "N",
            description =
                    "Take a snapshot when the journal has grown by N MiB; 0 for never (default: ${DEFAULT-VALUE}).")
    private long snapshotEveryMib = Retention.defaults().snapshotEveryBytes() >> 20;

    @Option(
            names = "--keep-mib",
            paramLabel = "N",
            description =
                    "How much of the journal before a snapshot is retained, in MiB (default:" + " ${DEFAULT-VALUE}).")
    private long keepMib = Retention.defaults().keepBytes() >> 20;

    @Option(names = "--lan", description = "Use shorter timeouts, for machines on one LAN that do not pause.")
    private boolean lan;

    @Option(
            names = "--lease",
            description = "Enable leader leases, so that the leader serves LEASE reads locally. The setting must"
                    + " be the same on every server.")
    private boolean lease;

    @Option(
            names = "--page",
            split = ",",
            paramLabel = "[HOST:]PORT",
            description = "Serve a live status page at this address, on loopback only unless a host is"
                    + " given. Any further addresses are the status pages of other servers; this page"
                    + " then shows those servers too.")
    private List<String> page = List.of();

    @Option(
            names = "--end-with-input",
            description = "Exit when standard input is closed, so that the server does not outlive its parent process.")
    private boolean endWithInput;

    @Spec
    private CommandSpec spec;

    private final CountDownLatch ended = new CountDownLatch(1);
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final AtomicReference<@Nullable PaxosNode<KvCommand, KvAnswer>> running = new AtomicReference<>();

    @Override
    public Integer call() {
        System.setProperty("kv.log", "INFO"); // logback.xml reads this, so set it before the first log call.
        PaxosNode<KvCommand, KvAnswer> node = start(checkedMembership());
        id = node.status().node(); // A joining server may have been assigned an id.
        running.set(node);
        Runtime.getRuntime().addShutdownHook(new Thread(node::close, "kv-shutdown"));
        int port = node.status().port();
        spec.commandLine()
                .getOut()
                .println(
                        id == 0
                                ? "kv server is waiting for its cluster on port " + port
                                : "kv server " + id + " is ready on port " + port);
        openPage(node);
        if (endWithInput) {
            Thread watch = new Thread(this::awaitEndOfInput, "kv-input");
            watch.setDaemon(true);
            watch.start();
        }
        try {
            ended.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        node.close();
        Throwable cause = failure.get();
        if (cause != null) {
            throw new CommandFailed(Kv.FAILED, name() + " has stopped: " + cause.getMessage());
        }
        return Kv.OK;
    }

    /**
     * If {@code --page} is set, serves the live status page until the process exits. A failure to open the page is
     * reported but does not stop the server.
     */
    private void openPage(PaxosNode<KvCommand, KvAnswer> node) {
        if (page.isEmpty()) {
            return;
        }
        try {
            String[] others = page.subList(1, page.size()).toArray(String[]::new);
            LivePage live = LivePage.of(node, page.get(0), others);
            spec.commandLine().getOut().println("its live page is " + live.address());
        } catch (IllegalArgumentException | UncheckedIOException e) {
            spec.commandLine().getErr().println("--page: cannot open the live page: " + e.getMessage());
        }
    }

    /** Validates the options and returns the initial members, or null without {@code --members}. */
    private @Nullable Membership checkedMembership() {
        List<String> problems = new ArrayList<>();
        Membership membership = join.isEmpty() && cluster.isEmpty() ? founders(problems) : null;
        if (!cluster.isEmpty() && (id != 0 || !members.isEmpty() || !join.isEmpty() || address == null)) {
            problems.add("--cluster needs --address, and excludes --id, --members and --join");
        }
        if (!join.isEmpty() && !members.isEmpty()) {
            problems.add("--members and --join are mutually exclusive: --members bootstraps a new store, and"
                    + " --join joins a running one");
        }
        if (cluster.isEmpty() && join.isEmpty() != (address == null)) {
            problems.add("--join and --address must be used together");
        }
        if (Files.exists(data) && !Files.isDirectory(data)) {
            problems.add("--data " + data + " is not a directory");
        }
        if (segmentMib < 1 || segmentMib > FileStorage.SEGMENT_BYTES_MAX >> 20) {
            problems.add("--segment-mib " + segmentMib + " must be from 1 to " + (FileStorage.SEGMENT_BYTES_MAX >> 20));
        }
        if (bind != null && !bind.matches("[^:]+:[0-9]{1,5}|\\[.+]:[0-9]{1,5}")) {
            problems.add("--bind '" + bind + "' must look like host:port");
        }
        if (!problems.isEmpty()) {
            throw invalidConfiguration(problems);
        }
        return membership;
    }

    private Membership founders(List<String> problems) {
        if (members.isEmpty()) {
            problems.add("--members is missing; use --join instead if the store is already running");
        }
        List<Member> parsed = new ArrayList<>();
        for (String text : members) {
            try {
                parsed.addAll(Membership.of(text).members());
            } catch (PaxosException.InvalidConfiguration e) {
                problems.addAll(e.problems());
            }
        }
        Membership membership = Membership.of(parsed);
        if (!members.isEmpty()) {
            problems.addAll(membership.problems());
            if (parsed.stream().noneMatch(member -> member.id() == id)) {
                problems.add("--id " + id + " is not among the members " + members);
            }
        }
        return membership;
    }

    private PaxosNode<KvCommand, KvAnswer> start(@Nullable Membership membership) {
        Timing timing = lan ? Timing.lan() : Timing.defaults();
        PaxosNode.Builder<KvCommand, KvAnswer> builder = PaxosNode.builder(
                        new KvStateMachine(this::self), KvCodec.commands(), KvCodec.answers())
                .storage(FileStorage.at(data).withSegmentBytes(segmentMib << 20))
                .transport(
                        secretFile == null
                                ? NettyTransport.tcp()
                                : NettyTransport.tls(TlsFile.read("--secret-file", secretFile, Tls::secret)))
                .retention(Retention.defaults()
                        .withSnapshotEveryBytes(snapshotEveryMib << 20)
                        .withKeepBytes(keepMib << 20)
                        // By default, a node keeps older journal data in case its snapshot cannot be restored. This
                        // store disables the fallback, because tests show that its snapshots can be restored.
                        .withUnverifiedSnapshotLogBytes(0))
                .timing(lease ? timing.withLease(timing.electionTimeout()) : timing)
                .listener(new NodeListener() {
                    @Override
                    public void stopped(Throwable cause) {
                        failure.set(cause);
                        ended.countDown();
                    }
                });
        if (membership != null) {
            builder.member(id, membership);
        } else if (!cluster.isEmpty()) {
            builder.cluster("kv", cluster, Objects.requireNonNull(address));
        } else {
            builder.join(new Member(id, Objects.requireNonNull(address)), join.toArray(String[]::new));
        }
        if (bind != null) {
            builder.bind(bind);
        }
        try {
            return builder.start();
        } catch (PaxosException.InvalidConfiguration e) {
            throw invalidConfiguration(e.problems());
        } catch (PaxosException.StartFailed e) {
            throw new CommandFailed(Kv.FAILED, name() + " could not start: " + e.getMessage());
        }
    }

    private CommandFailed invalidConfiguration(List<String> problems) {
        return new CommandFailed(
                Kv.USAGE, name() + " has an invalid configuration:\n  - " + String.join("\n  - ", problems));
    }

    private String name() {
        return id == 0 ? "the server" : "server " + id;
    }

    private KvAnswer.Member self() {
        PaxosNode<KvCommand, KvAnswer> node = running.get();
        if (node == null) {
            return new KvAnswer.Member(id, false, 0, 0); // The query arrived before start returned.
        }
        NodeStatus status = node.status();
        return new KvAnswer.Member(
                status.node(), status.isLeader(), status.leader(), status.log().executedSlot());
    }

    private void awaitEndOfInput() {
        try {
            while (System.in.read() >= 0) {
                // Discard the input and wait for its end.
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read standard input, so the server is stopping", e);
        } finally {
            ended.countDown();
        }
    }
}
