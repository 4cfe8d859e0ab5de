package io.lumeo.compatibility;

import io.lumeo.commands.SshCommandRunner;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;

/// Simulates a remote host with a real sshd in a separate mount namespace. It accepts an
/// unprivileged user who may run only `env` through the real `sudo`.
public final class SshHost implements AutoCloseable {
  private final Path directory;

  /// Prepares the host. No process runs until a client connects.
  ///
  /// @param directory the directory to create
  /// @param setUp a script that runs as root before sshd starts
  public SshHost(Path directory, String setUp) throws IOException {
    this.directory = Files.createDirectories(directory);
    for (var key : List.of("key", "host_key")) {
      ExternalTool.named("ssh-keygen")
          .run("-q", "-t", "ed25519", "-N", "", "-f", directory.resolve(key))
          .expectSuccess();
    }
    write("known_hosts", "* " + Files.readString(directory.resolve("host_key.pub")));
    write(
        "passwd", Files.readString(Path.of("/etc/passwd")) + "anna:*:54321:65534::/home:/bin/sh\n");
    write(
        "sudoers",
        """
        Defaults !fqdn, !syslog, use_pty, loglinelen=0, logfile=%s/sudo.log
        anna ALL = (root) NOPASSWD: %s
        """
            .formatted(directory, ExternalTool.find("env")));
    write(
        "sshd",
        """
        #!/bin/sh -e
        mount --bind %1$s/passwd /etc/passwd
        mount --bind %1$s/sudoers /etc/sudoers
        mount -t tmpfs none /home
        install -D -m 644 %1$s/key.pub /home/.ssh/authorized_keys
        mkdir -p /run/sshd
        %2$s
        exec %3$s -i -f /dev/null -h %1$s/host_key -o StrictModes=no
        """
            .formatted(directory, setUp, ExternalTool.find("sshd")));
    write("isolated", "#!/bin/sh\nexec %s \"$@\"\n".formatted(PrivateMountNamespace.shellPrefix()));
    write(
        "ssh_config",
        """
        User anna
        ProxyCommand %1$s/isolated %1$s/sshd
        IdentityFile %1$s/key
        UserKnownHostsFile %1$s/known_hosts
        """
            .formatted(directory));
    write(
        "ssh",
        "#!/bin/sh\nexec %s -F %s/ssh_config \"$@\"\n"
            .formatted(ExternalTool.find("ssh"), directory));
  }

  private void write(String name, String text) throws IOException {
    Files.setPosixFilePermissions(
        Files.writeString(directory.resolve(name), text),
        PosixFilePermissions.fromString(
            text.startsWith("#!")
                ? "rwx------"
                : name.equals("passwd") ? "rw-r--r--" : "rw-------"));
  }

  /// Returns a unique host name, because `ssh` shares connections by name.
  public String name() {
    return "far%08x".formatted(directory.hashCode());
  }

  /// Returns the program with an `ssh` configured for this host.
  public ExternalTool knownTo(ExternalTool program) {
    return program.with("PATH", directory + ":" + System.getenv("PATH"));
  }

  /// Every command that ran as root, with all its arguments.
  public String sudoLog() throws IOException {
    return Files.readString(directory.resolve("sudo.log"));
  }

  /// Closes the persistent `ssh` connection, which also stops sshd.
  @Override
  public void close() {
    SshCommandRunner.forDestination(
            name(),
            SshCommandRunner.defaultRuntimeDirectory(
                name -> Optional.ofNullable(System.getenv(name))))
        .withOptions(List.of("-F", directory.resolve("ssh_config").toString()))
        .close();
  }
}
