package dev.multipaxos.examples.springboot;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** One member of a replicated map, with a REST API. */
@SpringBootApplication
public class MapApplication {

    /**
     * Starts the application.
     *
     * @param args Spring's arguments, for example {@code --map.node=1}
     */
    public static void main(String[] args) {
        SpringApplication.run(MapApplication.class, args);
    }
}
