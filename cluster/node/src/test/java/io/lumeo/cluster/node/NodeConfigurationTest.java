package io.lumeo.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.PeerIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodeConfigurationTest {
  @TempDir Path directory;

  private NodeConfiguration read(String name, PeerIdentity.Role role, String text)
      throws IOException {
    return NodeConfiguration.read(Files.writeString(directory.resolve(name), text), role);
  }

  @Test
  void aMasterIsReadFromJson() throws IOException {
    var master =
        read(
            "m.json",
            PeerIdentity.Role.MASTER,
            """
            {\t"node_id": "master-2", "address": "fd00::2", "port": 9000, "data_dir": "state",
             "peers": ["m1:9000", "[fd00::3]:9000"], "election_timeout": 5000, "raft_log_max_size": 2097152}
            """);

    assertThat(master.peer()).isEqualTo(new PeerIdentity(PeerIdentity.Role.MASTER, "master-2"));
    assertThat(master.endpoint()).isEqualTo("[fd00::2]:9000");
    assertThat(master.dataDirectory()).isEqualTo(directory.resolve("state"));
    assertThat(master.masters()).containsExactly("m1:9000", "[fd00::3]:9000");
    assertThat(master.role())
        .isEqualTo(
            new NodeConfiguration.MasterConfig(
                9100, Duration.ofSeconds(5), Duration.ofSeconds(5), 2 << 20));
  }

  @Test
  void aDatanodeIsReadFromYaml() throws IOException {
    var datanode =
        read(
            "d.yaml",
            PeerIdentity.Role.DATANODE,
            """
            node_id: datanode-1
            data_dir: /data
            master_address: m1:9000, m2:9000
            heartbeat_interval: 250
            max_concurrent_writes: 100
            read_threads: 8
            read_cache_size: 1073741824
            wal_sync_mode: async
            zone: east
            disks:
              - {name: big, path: /disks/big, capacity: 4T}
              - {name: fast, performance: true}
            """);

    assertThat(datanode.masters()).containsExactly("m1:9000", "m2:9000");
    assertThat(datanode.timings().heartbeat()).hasMillis(250);
    assertThat(datanode.warnings())
        .singleElement()
        .asString()
        .contains("may lose the last seconds");
    var disks =
        List.of(
            new NodeConfiguration.DiskConfig("big", Path.of("/disks/big"), 4L << 40, false),
            new NodeConfiguration.DiskConfig("fast", Path.of("/data/fast"), 0, true));
    assertThat(datanode.role())
        .isEqualTo(new NodeConfiguration.DatanodeConfig("east", disks, 100, 8, 1 << 30, true));
  }

  @ParameterizedTest
  @CsvSource({"MASTER", "DATANODE", "GATEWAY"})
  void theHeartbeatIntervalIsAnUpperBound(PeerIdentity.Role role) throws IOException {
    var text =
        """
        {"node_id": "n", "data_dir": "d", "master_address": "m:1", "heartbeat_interval": 3000}
        """;

    assertThat(read("n.json", role, text).timings()).isEqualTo(ClusterTimeouts.STANDARD);
  }

  @Test
  void anExplicitListenAddressIsTheOnlyOne() throws IOException {
    var text = "node_id: n\ndata_dir: d\naddress: 10.0.0.1\n";

    assertThat(read("a.yaml", PeerIdentity.Role.MASTER, text).servesLocalhost()).isTrue();
    assertThat(
            read("b.yaml", PeerIdentity.Role.MASTER, text + "listen: 10.0.0.1").servesLocalhost())
        .isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          DATANODE | adress: a                          | 'adress' is an unknown key; did you mean 'address'?
          MASTER   | election_timeout: 5001             | must be an integer from 100 to 5000
          DATANODE | election_timeout: 500              | 'election_timeout' is an unknown key; valid keys: address,
          DATANODE | port: 70000                        | 'port' must be an integer from 1 to 65535, not 70000
          DATANODE | wal_sync_mode: never               | 'wal_sync_mode' must be 'sync' or 'async'
          DATANODE | read_cache_size: 17G               | 'read_cache_size' must be at most 16G
          MASTER   | api_trusted_addresses: localhost   | must be IP addresses
          DATANODE | disks: [{path: /d}]                | 'name' is missing
          DATANODE | disks: [{name: a}, {name: a}]      | must be unique for each disk
          DATANODE | disks: [{name: a, capacity: much}] | 'capacity' is not a size
          DATANODE | disks: [{name: ../a}]              | 'name' must be up to 63 letters
          MASTER   | peers: [m1]                        | 'peers' must be written as host:port, not 'm1'
          GATEWAY  | nbd_address: nowhere               | nbd_address
          GATEWAY  | node_id: twice                     | invalid YAML
          """)
  void errorsNameTheKey(PeerIdentity.Role role, String line, String message) {
    var text = "node_id: n\ndata_dir: d\nmaster_address: m:1\n" + line;

    assertThatThrownBy(() -> read("n.yaml", role, text))
        .isInstanceOf(StorageException.InvalidArgument.class)
        .hasMessageContainingAll("n.yaml", message);
  }
}
