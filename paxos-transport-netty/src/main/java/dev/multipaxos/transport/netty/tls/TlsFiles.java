package dev.multipaxos.transport.netty.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The files that contain the key and certificates of a node or client. */
public interface TlsFiles {

    /** {@return the files} */
    List<Path> paths();

    /** {@return the file with this process's certificate and its intermediates} */
    Path certificateFile();

    /** {@return the file with the trusted authorities} */
    Path authorityFile();

    /**
     * Parses the contents of the files.
     *
     * @param contents the content of each path, in order
     * @return the key and the matching certificates
     * @throws IOException if the files are invalid, possibly because they are still being written; the message gives
     *     the file and the remedy
     */
    Credentials read(List<byte[]> contents) throws IOException;
}
