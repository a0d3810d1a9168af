/*
 * Connects network namespaces by emulated links. Each namespace has one TUN device, and this program carries the IP
 * packets between the devices, so the kernel's TCP sees the delay, the rate and the losses. It needs no netem.
 *
 * The devices accept segmentation offload. One read then returns many TCP segments, which keeps the CPU cost low.
 * Rates and byte counts include the headers of every segment.
 *
 * The argument is the number of namespaces. Namespace N has the address 10.0.0.(N+1) and the file descriptor 100+N,
 * and is removed when its last process exits. The program executes one command at a time from its standard input:
 *
 *   link FROM TO MICROS BITS_PER_SECOND   sets the delay and the rate of one direction; a rate of 0 is unlimited
 *   state FROM TO up|down|silent          "down" drops all packets; "silent" drops those of the next connection that
 *                                         sends a full segment
 *   sent FROM TO                          reports the bytes that entered the link while it was not down
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <linux/virtio_net.h>
#include <poll.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#define NODES_MAX 16
#define SECOND 1000000000LL
#define QUEUE_NANOS (SECOND / 4) /* A link drops a packet that would wait longer than this to be sent. */
#define FULL_SEGMENT_BYTES 1400
#define TCP 6

struct packet {
    struct packet *next;
    int64_t due_nanos;
    size_t size;
    unsigned char data[];
};

enum state { UP, DOWN, SILENT };

struct link {
    int64_t delay_nanos, bits_per_second, busy_until_nanos, sent_bytes;
    enum state state;
    uint32_t silent_ports; /* The two ports of the silent connection, or 0. */
    struct packet *first, *last;
};

static int nodes;
static struct pollfd inputs[NODES_MAX + 1]; /* The devices, followed by the standard input. */
static struct link links[NODES_MAX][NODES_MAX];

static void require(int ok, const char *what) {
    if (!ok) {
        perror(what);
        exit(1);
    }
}

static int64_t now_nanos(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * SECOND + now.tv_nsec;
}

static int create_namespace(int node) {
    require(unshare(CLONE_NEWNET) == 0, "cannot create a network namespace; run the benchmark as root");
    require(dup2(open("/proc/self/ns/net", O_RDONLY), 100 + node) >= 0, "cannot open the network namespace");
    int device = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
    struct ifreq request = {.ifr_name = "line", .ifr_flags = IFF_TUN | IFF_NO_PI | IFF_VNET_HDR};
    require(device >= 0 && ioctl(device, TUNSETIFF, &request) == 0, "cannot create a device with /dev/net/tun");
    require(ioctl(device, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4) == 0, "cannot enable segmentation offload");
    char command[200];
    snprintf(command, sizeof command,
             "ip link set lo up && ip address add 10.0.0.%d/24 dev line && ip link set line txqueuelen 10000 up",
             node + 1);
    require(system(command) == 0, command);
    return device;
}

static void enqueue(int from, const unsigned char *data, size_t size) {
    struct virtio_net_hdr offload;
    memcpy(&offload, data, sizeof offload);
    const unsigned char *ip = data + sizeof offload;
    int to = ip[19] - 1;
    if (ip[0] >> 4 != 4 || ip[9] != TCP || to < 0 || to >= nodes || links[from][to].state == DOWN) {
        return;
    }
    struct link *link = &links[from][to];
    const unsigned char *tcp = ip + (ip[0] & 15) * 4;
    int64_t header_bytes = tcp - ip + (tcp[12] >> 4) * 4;
    int64_t payload_bytes = size - sizeof offload - header_bytes;
    int64_t segments = offload.gso_size ? (payload_bytes + offload.gso_size - 1) / offload.gso_size : 1;
    int64_t bytes = payload_bytes + segments * header_bytes;
    link->sent_bytes += bytes;

    uint32_t ports;
    memcpy(&ports, tcp, sizeof ports);
    if (link->state == SILENT && !link->silent_ports && payload_bytes >= FULL_SEGMENT_BYTES) {
        link->silent_ports = ports;
    }
    int64_t now = now_nanos();
    if (ports == link->silent_ports || link->busy_until_nanos - now > QUEUE_NANOS) {
        return;
    }
    if (link->busy_until_nanos < now) {
        link->busy_until_nanos = now;
    }
    if (link->bits_per_second) {
        link->busy_until_nanos += bytes * 8 * SECOND / link->bits_per_second;
    }
    struct packet *packet = malloc(sizeof *packet + size);
    require(packet != NULL, "cannot allocate a packet");
    *packet = (struct packet) {.due_nanos = link->busy_until_nanos + link->delay_nanos, .size = size};
    memcpy(packet->data, data, size);
    *(link->first ? &link->last->next : &link->first) = packet;
    link->last = packet;
}

/* Delivers the packets that are due, and returns the time until the next packet is due. */
static int64_t deliver(void) {
    int64_t now = now_nanos(), wait_nanos = SECOND;
    for (int from = 0; from < nodes; from++) {
        for (int to = 0; to < nodes; to++) {
            struct link *link = &links[from][to];
            while (link->first && link->first->due_nanos <= now) {
                struct packet *packet = link->first;
                require(write(inputs[to].fd, packet->data, packet->size) >= 0, "cannot deliver a packet");
                link->first = packet->next;
                free(packet);
            }
            if (link->first && link->first->due_nanos - now < wait_nanos) {
                wait_nanos = link->first->due_nanos - now;
            }
        }
    }
    return wait_nanos;
}

static void execute_command(void) {
    char line[200], verb[20] = "", first[20] = "", second[20] = "";
    int from = -1, to = -1;
    if (!fgets(line, sizeof line, stdin)) {
        exit(0);
    }
    sscanf(line, "%19s %d %d %19s %19s", verb, &from, &to, first, second);
    if (from < 0 || from >= nodes || to < 0 || to >= nodes) {
        puts("@error=no_such_link");
        return;
    }
    struct link *link = &links[from][to];
    if (!strcmp(verb, "link")) {
        link->delay_nanos = atoll(first) * 1000;
        link->bits_per_second = atoll(second);
    } else if (!strcmp(verb, "state")) {
        link->state = !strcmp(first, "down") ? DOWN : !strcmp(first, "silent") ? SILENT : UP;
        link->silent_ports = 0;
    }
    printf("@bytes=%lld\n", (long long) link->sent_bytes);
}

int main(int count, char **arguments) {
    nodes = count == 2 ? atoi(arguments[1]) : 0;
    if (nodes < 1 || nodes > NODES_MAX) {
        fprintf(stderr, "usage: delay-line NAMESPACES (1 to %d)\n", NODES_MAX);
        return 2;
    }
    for (int node = 0; node < nodes; node++) {
        inputs[node] = (struct pollfd) {.fd = create_namespace(node), .events = POLLIN};
    }
    inputs[nodes] = (struct pollfd) {.fd = STDIN_FILENO, .events = POLLIN};
    setpriority(PRIO_PROCESS, 0, -20); /* Busy members must not add to the delay. */
    setlinebuf(stdout);
    puts("@ready=true");
    static unsigned char buffer[1 << 17];
    for (;;) {
        int64_t wait_nanos = deliver();
        ppoll(inputs, nodes + 1, &(struct timespec) {wait_nanos / SECOND, wait_nanos % SECOND}, NULL);
        for (int node = 0; node < nodes; node++) {
            for (ssize_t size; inputs[node].revents && (size = read(inputs[node].fd, buffer, sizeof buffer)) > 0;) {
                enqueue(node, buffer, size);
            }
        }
        if (inputs[nodes].revents) {
            execute_command();
        }
    }
}
