package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.SoftAssertions;

/// Runs the commands of a documentation page, including mounts, and checks their output. They run
/// in an empty directory with `lumeo` on the path.
///
/// Each page has its own network, mount and PID namespaces, so it is isolated from other servers
/// and leaves nothing behind.
public record DocPageRunner(Path scratch) {
  private static final Path ROOT = Path.of(System.getProperty("lumeo.root")).toAbsolutePath();

  /// Sets up a private /mnt, the loopback network and a function that waits for a server. Detaches
  /// the page's loop devices on exit, even after a failure.
  private static final String PRELUDE =
      """
      set -e -o pipefail
      busybox ifconfig lo up
      mount -t tmpfs none /mnt
      # Lists show this machine's LVM too, which other tests may change: let it see no device.
      mount -t tmpfs none /etc/lvm
      echo 'devices { global_filter = [ "r|.*|" ] }' >/etc/lvm/lvm.conf
      ready() {
        until [ -e "$1/server.json" ] && [ -s up.log ]; do
          kill -0 $! || { cat up.log; exit 98; }
          busybox usleep 20000
        done
        cat up.log
      }
      tidy() {
        losetup --list --noheadings --output NAME,BACK-FILE | while read -r device file; do
          # A file that a FUSE program shows is missing or empty for all but the page that has mounted it.
          case $file in
            "$PWD"/* | /run/lumeo-attachments/*)
              ! [ -s "$file" ] || { umount "$device" || true; losetup --detach "$device"; } ;;
          esac
        done
      }
      trap tidy EXIT
      """;

  public void run(ExecutableDocPage document) throws IOException, InterruptedException {
    run(document, "");
  }

  /// Runs a page after other commands, such as those that start a server in its namespaces.
  public void run(ExecutableDocPage document, String setUp)
      throws IOException, InterruptedException {
    run(document, setUp, List.of("--net"));
  }

  /// Runs a page in this process's network namespace, so that it can reach servers started by the
  /// test.
  ///
  /// @param setUp commands to run before the page
  public void runBesideServers(ExecutableDocPage document, String setUp)
      throws IOException, InterruptedException {
    run(document, setUp + "\n", List.of());
  }

  private void run(ExecutableDocPage document, String setUp, List<String> namespaces)
      throws IOException, InterruptedException {
    var directory = Files.createTempDirectory(scratch, "page");
    var errors = directory.resolveSibling(directory.getFileName() + ".err").toFile();
    var output = runScript(directory, PRELUDE + setUp + document.script(), errors, namespaces);
    var process = output.process();
    if (process.exitValue() != 0) {
      fail(
          "%s:%d ended with %d%n%s%n%s",
          ROOT.relativize(document.file()),
          document.lineOfLastStep(output.text()),
          process.exitValue(),
          output.text(),
          Files.readString(errors.toPath()));
    }
    compare(document, output.text());
  }

  private static void compare(ExecutableDocPage document, String text) {
    var outputs = document.outputs(text);
    assertThat(outputs).hasSameSizeAs(document.steps());
    var softly = new SoftAssertions();
    for (int i = 0; i < outputs.size(); i++) {
      var step = document.steps().get(i);
      softly
          .assertThat(step.prints(outputs.get(i)))
          .as(
              "%s:%d prints%n%s%nand not%n%s",
              ROOT.relativize(document.file()),
              step.line(),
              outputs.get(i),
              String.join("\n", step.expected()))
          .isTrue();
    }
    softly.assertAll();
  }

  private record Output(Process process, String text) {}

  private Output runScript(Path directory, String text, File errors, List<String> namespaces)
      throws IOException, InterruptedException {
    var script = directory.resolveSibling(directory.getFileName() + ".sh");
    Files.writeString(script, text);
    var line =
        new ArrayList<>(
            List.of("timeout", "--kill-after=10", TestTimeouts.LONG_JOB.toSeconds() + "s"));
    var options = new ArrayList<>(List.of("--pid", "--fork", "--kill-child", "--mount-proc"));
    options.addAll(namespaces);
    line.addAll(PrivateMountNamespace.with(options.toArray(String[]::new)));
    line.addAll(List.of("bash", script.toString()));
    var builder = new ProcessBuilder(line).directory(directory.toFile()).redirectError(errors);
    builder
        .environment()
        .put(
            "PATH",
            launcher(directory)
                + ":"
                + ROOT.resolve("bin")
                + ":"
                + ROOT.resolve("packaging/scripts")
                + ":"
                + System.getenv("PATH")
                + ":/usr/sbin:/sbin");
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().remove("AWS_CA_BUNDLE"); // rclone fails if this is set
    var process = builder.start();
    process.getOutputStream().close();
    var output = directory.resolveSibling(directory.getFileName() + ".out");
    try (var stream = process.getInputStream()) {
      Files.copy(stream, output);
    }
    process.waitFor();
    return new Output(process, Files.readString(output, StandardCharsets.UTF_8));
  }

  /// Returns a directory with a `lumeo` wrapper that separates server output from the page's
  /// output.
  private Path launcher(Path page) throws IOException {
    var bin = Files.createDirectory(page.resolveSibling(page.getFileName() + ".bin"));
    var lumeo = bin.resolve("lumeo");
    Files.writeString(
        lumeo,
        """
        #!/usr/bin/env bash
        if [ "$1" = up ] || [ "$1 $2" = "cluster up" ]; then
          export %2$s="%3$s"
          exec %1$s "$@" >up.log
        fi
        exec %4$s "$@"
        """
            .formatted(
                Launcher.path(),
                Launcher.OPTIONS_VARIABLE,
                Launcher.SHORT_LIVED,
                ScriptLauncher.in(bin)));
    Files.setPosixFilePermissions(lumeo, PosixFilePermissions.fromString("rwxr-xr-x"));
    return bin;
  }
}
