package dev.multipaxos.examples.metadata;

import dev.multipaxos.PaxosException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionException;

/** Parses the command line of {@code bin/metadata}. */
public final class MetadataCli {
    private static final String USAGE = """
            usage: metadata serve DIRECTORY OWN_HOST:PORT HOST:PORT...    (the list names every machine)
                   metadata HOST:PORT create|update /PATH ATTRIBUTES
                   metadata HOST:PORT rename /FROM /TO
                   metadata HOST:PORT get|delete /PATH
                   metadata HOST:PORT list|count /PREFIX    (list shows the first 100 paths)
            Beyond loopback, members need PAXOS_SECRET, clients need PAXOS_TOKEN, and a new cluster 'paxos init'.""";

    private MetadataCli() {}

    public static void main(String[] args) {
        try {
            if (args.length >= 4 && args[0].equals("serve")) {
                var addresses = List.of(args).subList(3, args.length);
                var node = MetadataService.serve(Path.of(args[1]), addresses, args[2]);
                Runtime.getRuntime().addShutdownHook(new Thread(node::close));
            } else if (args.length >= 3 && !args[0].equals("serve")) {
                String response = MetadataService.send(args[0], Arrays.copyOfRange(args, 1, args.length));
                System.out.println(response);
                System.exit(response.startsWith("error:") ? 1 : 0);
            } else {
                System.err.println(USAGE);
                System.exit(2);
            }
        } catch (PaxosException | CompletionException | IllegalArgumentException e) {
            System.err.println("metadata: " + e.getMessage());
            System.exit(1);
        }
    }
}
