package dev.multipaxos.examples.springboot;

import dev.multipaxos.Codec;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** One member of a replicated map, with a REST API. */
@SpringBootApplication
public class MapApplication {

    /**
     * Starts the application.
     *
     * @param args Spring's arguments, for example {@code --map.node=1}, which selects this process's member id.
     *     {@code application.properties} derives the data directory and the HTTP port from that id
     */
    public static void main(String[] args) {
        SpringApplication.run(MapApplication.class, args);
    }

    /** Without codec beans, the library's Spring Boot starter would encode commands and results as JSON. */
    @Bean
    Codec<Change> commands() {
        return Change.CODEC;
    }

    @Bean
    Codec<String> results() {
        return Codec.utf8();
    }
}
