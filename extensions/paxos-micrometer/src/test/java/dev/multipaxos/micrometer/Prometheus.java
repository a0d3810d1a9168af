package dev.multipaxos.micrometer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.ChildProcess;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.Ports;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A Prometheus process for one test. It scrapes the given local ports every second. */
final class Prometheus implements AutoCloseable {

    private final ChildProcess process;
    private final String address;
    private final HttpClient http = HttpClient.newHttpClient();

    /** {@return the Prometheus executable, if it is installed} */
    static Optional<Path> program() {
        return Pattern.compile(File.pathSeparator, Pattern.LITERAL)
                .splitAsStream(System.getenv().getOrDefault("PATH", ""))
                .filter(directory -> !directory.isEmpty())
                .map(directory -> Path.of(directory, "prometheus"))
                .filter(Files::isExecutable)
                .findFirst();
    }

    Prometheus(Path program, Path directory, Path rules, List<Integer> ports) throws IOException {
        String targets = ports.stream().map(port -> "'127.0.0.1:" + port + "'").collect(Collectors.joining(", "));
        Path settings =
                Files.writeString(directory.resolve("prometheus.yml"), """
                global: {scrape_interval: 1s, scrape_timeout: 1s, evaluation_interval: 1s}
                rule_files: ['%s']
                scrape_configs:
                  - job_name: sums
                    static_configs: [{targets: [%s]}]
                """.formatted(rules.toAbsolutePath(), targets));
        address = Ports.freeAddresses(1).get(0);
        process = Launcher.of(
                        program.toString(),
                        "--config.file=" + settings,
                        "--storage.tsdb.path=" + directory.resolve("data"),
                        "--web.listen-address=" + address)
                .log(directory.resolve("prometheus.log"))
                .start();
    }

    /** {@return whether Prometheus is ready} Fails if the process has exited. */
    boolean isReady() {
        try {
            process.assertAlive();
            return get("/-/ready").statusCode() == 200;
        } catch (IOException e) {
            return false; // Prometheus is not listening yet.
        }
    }

    /** {@return the series that an instant query returns} */
    JsonNode query(String query) throws IOException {
        return ask("/api/v1/query?query=" + URLEncoder.encode(query, UTF_8)).get("result");
    }

    /** {@return the {@code data} field of the API response} */
    JsonNode ask(String path) throws IOException {
        HttpResponse<String> answer = get(path);
        assertThat(answer.statusCode()).as(() -> path + ": " + answer.body()).isEqualTo(200);
        return new ObjectMapper().readTree(answer.body()).get("data");
    }

    private HttpResponse<String> get(String path) throws IOException {
        try {
            return http.send(
                    HttpRequest.newBuilder(URI.create("http://" + address + path))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    @Override
    public void close() {
        process.terminate();
    }
}
