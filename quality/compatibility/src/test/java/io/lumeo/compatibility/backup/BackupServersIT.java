package io.lumeo.compatibility.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Shares repositories with the real restic, on OpenSSH's SFTP server and rclone's REST server.
@Tag("copies")
@Tag("service")
class BackupServersIT {
  @TempDir Path directory;

  @BeforeEach
  void createVolume() throws IOException {
    var content = new byte[20 << 20];
    new Random(1).nextBytes(content);
    Files.write(directory.resolve("disk.raw"), content);
    shell("lumeo pool create --data-size 128M; lumeo volume import disk disk.raw");
  }

  /// Each connection has its own `sshd`, which ends with it.
  @Test
  void sftpRepositoryIsSharedWithRestic() {
    shell(
        """
        mkdir -p bin /run/sshd
        for key in key host_key; do ssh-keygen -q -t ed25519 -N '' -f $key; done
        echo "* $(cat host_key.pub)" >known_hosts
        cat >ssh_config <<END
        Host nas
        ProxyCommand /usr/sbin/sshd -i -f /dev/null -h $PWD/host_key -o StrictModes=no \
        -o AuthorizedKeysFile=$PWD/key.pub -o 'Subsystem=sftp internal-sftp'
        IdentityFile $PWD/key
        UserKnownHostsFile $PWD/known_hosts
        END
        printf '#!/bin/sh\\nexec %s -F %s/ssh_config "$@"\\n' "$(command -v ssh)" "$PWD" >bin/ssh
        chmod +x bin/ssh
        hash -r

        repository=sftp:nas:$PWD/repository
        lumeo backup create disk "$repository"
        restic -r "$repository" check --read-data
        restic -r "$repository" dump latest /disk.img | cmp - disk.raw
        restic -r "$repository" backup known_hosts
        restic -r "$repository" prune
        lumeo backup prune "$repository"
        lumeo backup restore "$repository" disk@latest ./restored
        restic -r "$repository" dump latest "/known_hosts" | cmp - known_hosts
        """);
  }

  @Nightly
  @Test
  void appendOnlyRestRepositoryIsSharedWithResticAndItsPasswordIsNeverShown() {
    var address = Pattern.compile("127[\\d.:]+");
    try (var server =
        ExternalTool.named("rclone")
            .start(
                "--config=",
                "serve",
                "restic",
                "--append-only",
                "--user=ann",
                "--pass=hush/hush",
                "--addr=127.0.0.1:0",
                directory.resolve("served"))) {
      server.await(() -> address.matcher(server.output()).find());
      var host = address.matcher(server.output()).results().findFirst().orElseThrow().group();

      var output =
          shell(
              "repository=rest:http://ann:hush%2Fhush@HOST/one\n".replace("HOST", host)
                  + """
                  restic -r "$repository" init >/dev/null
                  lumeo backup create disk "$repository"
                  lumeo backup init vault "$repository"
                  lumeo policy add disk --daily --backup vault --keep-last 1
                  lumeo policy run disk
                  lumeo policy run disk
                  lumeo backup repository list
                  lumeo backup restore "$repository" disk@latest ./restored
                  lumeo backup forget "$repository" disk@latest --yes && exit 1
                  lumeo backup list "${repository/ann/bob}" && exit 1
                  lumeo audit list -o json
                  restic -r "$repository" check --read-data >/dev/null
                  restic -r "$repository" dump latest /disk.img | cmp - disk.raw
                  echo "backups: $(ls served/one/snapshots | wc -l)"
                  grep -rl --exclude='repository-*.key' 'hush[/%]' pool restored cache && exit 1
                  true
                  """);

      assertThat(output)
          .contains("is append-only", "rejects the credentials", "backups: 3")
          .doesNotContain("hush");
    }
  }

  private String shell(String script) {
    var path = "%s/bin:%s:".formatted(directory, RepositoryPaths.path(Path.of("bin")));
    return ExternalTool.named("bash")
        .within(TestTimeouts.LONG_JOB)
        .with("PATH", path + System.getenv("PATH"))
        .with("LUMEO_DIR", directory.resolve("pool").toString())
        .with("XDG_CACHE_HOME", directory.resolve("cache").toString())
        .with("LUMEO_CACHE_DIR", directory.resolve("cache").toString())
        .with("RESTIC_PASSWORD", "of the repository")
        .run("-c", "set -eo pipefail; exec 2>&1; cd \"$0\"\n" + script, directory)
        .expectSuccess()
        .stdout();
  }
}
