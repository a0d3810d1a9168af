package dev.multipaxos.compatibility;

import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/**
 * Runs servers of several {@link Service}s in one process, because starting processes takes most of a test's time. The
 * process prints one line for each line of its input, and exits when its input ends.
 */
final class ServiceMember {

    static final String DONE = "done";

    private ServiceMember() {}

    /**
     * Runs the servers. For an initial member, the arguments are {@code ID FOUNDERS DIRECTORY}. For a {@link
     * StoreService} node that joins a running cluster, they are {@code ID ADDRESS DIRECTORY SEED}.
     */
    public static void main(String[] arguments) throws IOException {
        List<Service.Server> servers = new ArrayList<>();
        try (BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            start(arguments, servers);
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                System.out.println(answer(line, servers));
            }
        } finally {
            servers.forEach(Service.Server::close);
        }
    }

    private static void start(String[] arguments, List<Service.Server> servers) {
        int id = Integer.parseInt(arguments[0]);
        Path directory = Path.of(arguments[2]);
        if (arguments.length > 3) {
            servers.add(new StoreService().join(new Member(id, arguments[1]), arguments[3], directory));
            return;
        }
        ServiceKind.parseFounders(arguments[1])
                .forEach((kind, founders) -> servers.add(
                        kind.service().start(id, Membership.of(founders.split(",")), directory.resolve(kind.name()))));
    }

    private static String answer(String line, List<Service.Server> servers) {
        return switch (line) {
            case "state" ->
                Service.combine(servers.stream().map(Service.Server::state).toList());
            case "leader" -> least(servers, Service.Server::leader);
            case "installs" -> least(servers, Service.Server::installs);
            case "assigned ids" ->
                servers.stream()
                        .flatMapToInt(server -> server.assignedId().stream())
                        .mapToObj(Integer::toString)
                        .collect(Collectors.joining(","));
            case "own writes" ->
                Integer.toString(
                        servers.stream().mapToInt(Service.Server::ownWrites).sum());
            case "set up" -> {
                servers.forEach(Service.Server::setUp);
                yield DONE;
            }
            case "snapshot" -> {
                servers.forEach(Service.Server::snapshot);
                yield DONE;
            }
            default -> throw new IllegalArgumentException(line);
        };
    }

    private static String least(List<Service.Server> servers, ToIntFunction<Service.Server> value) {
        return Integer.toString(servers.stream().mapToInt(value).min().orElseThrow());
    }
}
