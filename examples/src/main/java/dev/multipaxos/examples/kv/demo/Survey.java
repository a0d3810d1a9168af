package dev.multipaxos.examples.kv.demo;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.examples.kv.KvAnswer;
import dev.multipaxos.examples.kv.KvCodec;
import dev.multipaxos.examples.kv.KvCommand;
import dev.multipaxos.examples.kv.KvStateMachine;
import dev.multipaxos.transport.netty.PaxosClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.IntPredicate;

/**
 * Queries the local state of each server. The queries bypass the leader, so the results may be stale. Thread-safe. All
 * methods except {@link #close} block until the servers respond.
 */
public final class Survey implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /**
     * The full content of one server.
     *
     * @param status the server's status and content hash
     * @param items the entries, by key
     */
    public record Content(KvAnswer.ServerStatus status, NavigableMap<String, KvAnswer.Item> items) {}

    private final Map<Integer, String> servers;
    private final IntPredicate isRunning;
    private final Map<Integer, PaxosClient<KvCommand, KvAnswer>> clients = new HashMap<>();

    /**
     * Creates a survey of the given servers.
     *
     * @param servers the address of each server, by node id
     * @param isRunning tests whether a server is running, so that the survey does not wait for a dead server
     */
    public Survey(Map<Integer, String> servers, IntPredicate isRunning) {
        this.servers = new TreeMap<>(servers);
        this.isRunning = isRunning;
    }

    /**
     * Queries one server's status.
     *
     * @param node the server's id
     * @return the status, or empty if the server does not respond in time
     */
    public Optional<KvAnswer.ServerStatus> status(int node) {
        return await(node, ask(node, new KvCommand.Status())).map(KvAnswer.ServerStatus.class::cast);
    }

    /** {@return the statuses of the servers that respond, in id order; the servers are queried concurrently} */
    public List<KvAnswer.ServerStatus> statuses() {
        Map<Integer, CompletableFuture<KvAnswer>> asked = new TreeMap<>();
        servers.keySet().forEach(node -> asked.put(node, ask(node, new KvCommand.Status())));
        List<KvAnswer.ServerStatus> answers = new ArrayList<>();
        asked.forEach((node, future) ->
                await(node, future).map(KvAnswer.ServerStatus.class::cast).ifPresent(answers::add));
        return answers;
    }

    /** {@return the server that claims leadership and that another server also reports as leader, or empty if none} */
    public OptionalInt leader() {
        List<KvAnswer.ServerStatus> answers = statuses();
        return answers.stream()
                .map(KvAnswer.ServerStatus::member)
                .filter(KvAnswer.Member::leads)
                .mapToInt(KvAnswer.Member::node)
                .filter(claimant -> answers.stream()
                        .map(KvAnswer.ServerStatus::member)
                        .anyMatch(other -> other.node() != claimant && other.leader() == claimant))
                .findFirst();
    }

    /**
     * Fetches a server's full content. Use this only while there are no writes.
     *
     * @param node the server's id
     * @return the content, or empty if the server does not respond or its content changed during the scan
     */
    public Optional<Content> content(int node) {
        NavigableMap<String, KvAnswer.Item> items = new TreeMap<>();
        Optional<KvAnswer.ServerStatus> before = status(node);
        String after = "";
        boolean more = before.isPresent();
        while (more) {
            Optional<KvAnswer> answer =
                    await(node, ask(node, new KvCommand.Scan("", after, KvStateMachine.PAGE_ITEMS_MAX)));
            if (answer.isEmpty() || !(answer.get() instanceof KvAnswer.Page page)) {
                return Optional.empty();
            }
            page.items().forEach(item -> items.put(item.key(), item));
            more = page.more();
            after = more ? items.lastKey() : after;
        }
        return before.filter(status -> status(node)
                        .filter(now -> now.contentHash() == status.contentHash())
                        .isPresent())
                .map(status -> new Content(status, items));
    }

    private CompletableFuture<KvAnswer> ask(int node, KvCommand query) {
        if (!isRunning.test(node)) {
            forget(node);
            return CompletableFuture.failedFuture(new PaxosException.Unavailable("server " + node + " is not running"));
        }
        return client(node).read(Consistency.LOCAL, query);
    }

    private synchronized PaxosClient<KvCommand, KvAnswer> client(int node) {
        String address = servers.get(node);
        if (address == null) {
            throw new IllegalArgumentException("server " + node + " is not one of " + servers.keySet());
        }
        return clients.computeIfAbsent(
                node,
                unknown -> PaxosClient.builder(KvCodec.commands(), KvCodec.answers())
                        .servers(address)
                        .deadline(TIMEOUT)
                        .start());
    }

    private synchronized void forget(int node) {
        PaxosClient<KvCommand, KvAnswer> client = clients.remove(node);
        if (client != null) {
            client.close();
        }
    }

    private Optional<KvAnswer> await(int node, CompletableFuture<KvAnswer> future) {
        try {
            KvAnswer answer = future.join();
            if (answer instanceof KvAnswer.ServerStatus status
                    && status.member().node() != node) {
                // The client was redirected to the leader. Discard the client, so that the next query creates a new
                // client for the intended server.
                forget(node);
                return Optional.empty();
            }
            return Optional.of(answer);
        } catch (CompletionException e) {
            if (e.getCause() instanceof PaxosException) {
                forget(node);
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Closes the connections. */
    @Override
    public synchronized void close() {
        clients.values().forEach(PaxosClient::close);
        clients.clear();
    }
}
