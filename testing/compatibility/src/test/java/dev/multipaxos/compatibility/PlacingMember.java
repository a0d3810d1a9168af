package dev.multipaxos.compatibility;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.Timing;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A host that prints one line for each line of its input. Only today's version gets the requests that name hosts. */
final class PlacingMember {
    private PlacingMember() {}

    /** Runs a host. The arguments are its id, the list of all hosts, and its data directory. */
    public static void main(String[] arguments) throws IOException {
        var type = GroupType.of("lanes", name -> new Lanes(), Codec.utf8(), Codec.utf8());
        try (PaxosHost host = PaxosHost.builder()
                .types(type)
                .member(Integer.parseInt(arguments[0]), Membership.of(arguments[1].split(",")))
                .storage(Service.storage(Path.of(arguments[2])))
                .timing(Timing.defaults().withCallDeadline(Duration.ofSeconds(60)))
                .transport(NettyTransport.tcp())
                .start()) {
            BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                String[] words = line.split(" ", -1);
                var group = host.group(type, words[1]);
                CompletableFuture<?> result = switch (words[0]) {
                    case "create" -> host.create(type, words[1]).thenApply(_ -> ServiceMember.DONE);
                    case "write" ->
                        group.propose(Lanes.paddedCommand("lane", Long.parseLong(words[2])))
                                .thenApply(_ -> ServiceMember.DONE);
                    case "place" -> group.setHosts(List.of(2, 3)).thenApply(_ -> ServiceMember.DONE);
                    case "create-placed" ->
                        host.create(type, words[1], List.of(3)).thenApply(_ -> ServiceMember.DONE);
                    case "hosts" -> group.hosts();
                    default -> throw new IllegalArgumentException(line);
                };
                System.out.println(result.handle((value, failure) -> failure == null ? value : failure)
                        .join());
            }
        }
    }
}
