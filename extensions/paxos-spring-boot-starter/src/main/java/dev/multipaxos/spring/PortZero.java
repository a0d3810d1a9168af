package dev.multipaxos.spring;

import dev.multipaxos.PaxosException.InvalidConfiguration;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Gives a cluster of one member a free port if its address has port 0, and a temporary directory if it has none. Tests
 * use this, because Spring keeps their contexts running side by side. The port is chosen before the member starts,
 * because the member stores its address and announces it to clients.
 */
final class PortZero {
    private static final Pattern ONE_ADDRESS = Pattern.compile("(\\d+\\s*=\\s*)?([^,=\\s]+):0");

    private PortZero() {}

    static boolean isRequested(EnvironmentSettings settings) {
        return host(settings).isPresent();
    }

    /** {@return whether the member's data is deleted at shutdown} */
    static boolean isTemporary(EnvironmentSettings settings) {
        return isRequested(settings) && settings.get("directory").isEmpty();
    }

    private static Optional<String> host(EnvironmentSettings settings) {
        return settings.get("members")
                .or(() -> settings.get("addresses"))
                .map(ONE_ADDRESS::matcher)
                .filter(Matcher::matches)
                .map(address -> address.group(2));
    }

    static void resolve(EnvironmentSettings settings, TemporaryFiles temporary) {
        String host = host(settings).orElse(null);
        if (host == null) {
            return;
        }
        String address = host + ":" + freePort(host);
        if (isTemporary(settings)) { // These settings protect a data directory, which this member does not use.
            settings.set("allow-bootstrap", "");
            settings.set("require-marker", "");
        }
        String directory = settings.get("directory").orElseGet(() -> {
            Path created = temporary.newDirectory();
            OneLineLog.of(PortZero.class)
                    .info("multipaxos.directory is not set, so the data is in {}, and is deleted at shutdown", created);
            return created.toString();
        });
        settings.set("directory", directory);
        settings.set("bind", "");
        Optional<String> member = settings.get("members");
        if (member.isEmpty()) {
            settings.set("addresses", address);
            settings.set("address", address);
        } else if (holdsData(Path.of(directory))) {
            // The initial members cannot change, but a member that joins can resume at a new address.
            settings.set("members", "");
            settings.set("address", address);
            settings.set("seeds", address);
        } else {
            settings.set("members", member.get().replace(host + ":0", address));
        }
    }

    /** The SQL database keeps its node's files in a subdirectory. */
    private static boolean holdsData(Path directory) {
        return Files.exists(directory.resolve("IDENTITY")) || Files.exists(directory.resolve("log/IDENTITY"));
    }

    private static int freePort(String host) {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName(host))) {
            return socket.getLocalPort();
        } catch (IOException e) {
            throw new InvalidConfiguration(
                    List.of("cannot find a free port for the address " + host + ":0 (" + e + "); use localhost:0"));
        }
    }
}
