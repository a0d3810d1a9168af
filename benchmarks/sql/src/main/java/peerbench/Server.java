package peerbench;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * A database server process. The kernel terminates the server when the thread that started the server exits. Therefore,
 * no server outlives a benchmark run, even if the benchmark is killed with {@code kill -9}. Database servers refuse to
 * run as root, so if the benchmark runs as root, the servers run as the user {@code nobody}.
 */
final class Server {
    private static final boolean ROOT = "root".equals(System.getProperty("user.name"));
    private static final int NOBODY = 65534;
    private static final long LIMIT_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final Set<Integer> TAKEN_PORTS = ConcurrentHashMap.newKeySet();

    private final Process process;
    private final Path log;

    /**
     * Finds a program on the PATH and starts it with the given working directory. The program receives {@code signal}
     * when the thread that started it dies.
     */
    Server(Path folder, String signal, List<String> command) throws IOException {
        log = log(folder);
        process = start(folder, signal, command);
    }

    /** Creates an empty directory that the servers can write to. */
    static void prepare(Path folder) throws IOException {
        Cluster.delete(folder);
        Files.createDirectories(folder);
        Files.deleteIfExists(log(folder));
        if (ROOT) {
            Files.setAttribute(folder, "unix:uid", NOBODY);
        }
    }

    /** Runs a program as the same user as the servers, and waits until the program exits. */
    static void run(Path folder, String... command) throws IOException, InterruptedException {
        int status = start(folder, "KILL", List.of(command)).waitFor();
        if (status != 0) {
            throw new IOException(command[0] + " exited with status " + status + lastWords(log(folder)));
        }
    }

    private static Process start(Path folder, String signal, List<String> command) throws IOException {
        List<String> whole = new ArrayList<>(List.of("setpriv", "--pdeathsig=" + signal));
        if (ROOT) {
            whole.addAll(List.of("--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups"));
        }
        whole.add(program(command.get(0)).toString());
        whole.addAll(command.subList(1, command.size()));
        return new Proc(new ProcessBuilder(whole).directory(folder.toFile()), log(folder), false).process;
    }

    /**
     * Starts a benchmark class in a new JVM. The class must read lines from standard input and exit when standard input
     * is closed.
     */
    static Proc java(Path folder, List<String> flags, Class<?> main, List<String> words) throws IOException {
        return new Proc(Proc.java(flags, main, words), log(folder), true);
    }

    /** Finds a program on the PATH. */
    private static Path program(String name) throws IOException {
        for (String folder : System.getenv("PATH").split(File.pathSeparator, 0)) {
            Path file = Path.of(folder, name);
            if (Files.isExecutable(file)) {
                return file.toRealPath();
            }
        }
        throw new IOException("program " + name
                + " is not on the PATH; see README.md for the packages to install and their locations");
    }

    /** Returns a free port on 127.0.0.1 that no earlier call has returned. */
    @SuppressWarnings("AddressSelection") // The literal names the one address that the servers bind.
    static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            return TAKEN_PORTS.add(socket.getLocalPort()) ? socket.getLocalPort() : freePort();
        }
    }

    /** Connects as soon as the server accepts connections. */
    Connection connect(String url) throws Exception {
        return await("a connection to " + url, () -> DriverManager.getConnection(url));
    }

    /** Waits until the condition is true. */
    void until(String what, Callable<Boolean> question) throws Exception {
        await(what, () -> question.call() ? true : null);
    }

    /** Polls until the call returns a non-null result. An {@link SQLException} causes a retry. */
    private <T> T await(String what, Callable<T> question) throws Exception {
        long begin = System.nanoTime();
        SQLException last = null;
        while (process.isAlive() && System.nanoTime() - begin < LIMIT_NANOS) {
            try {
                T answer = question.call();
                if (answer != null) {
                    return answer;
                }
            } catch (SQLException e) {
                last = e;
            }
            Thread.sleep(20);
        }
        String state = process.isAlive() ? "timed out after a minute" : "the server has exited";
        throw new IOException(
                "waiting for " + what + ": " + state + (last == null ? "" : ", " + last) + lastWords(log));
    }

    /** Requests a graceful shutdown, and kills the server if it has not exited after 10 seconds. */
    void stop() throws InterruptedException {
        process.destroy();
        if (!process.waitFor(10, TimeUnit.SECONDS)) {
            kill();
        }
    }

    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    static Path log(Path folder) {
        return folder.resolveSibling(folder.getFileName() + ".log");
    }

    private static String lastWords(Path log) throws IOException {
        List<String> lines = Files.readAllLines(log);
        return ". The end of " + log + ":\n"
                + String.join("\n", lines.subList(Math.max(0, lines.size() - 5), lines.size()));
    }
}
