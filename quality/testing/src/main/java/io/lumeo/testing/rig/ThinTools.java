package io.lumeo.testing.rig;

import io.lumeo.testing.ExternalTool;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Runs thin-provisioning-tools 1.x, the reference checker.
///
/// `quality/rig/fetch-tools` installs the tools in `$LUMEO_TOOLS/bin`, by default
/// `~/.cache/lumeo/tools/bin`. Debian 12's version 0.9.0 is not used, because it does not check
/// data reference counts. Arguments follow the man pages; `metadata` is a file or a block device.
public final class ThinTools {
  private ThinTools() {}

  /// One of the tools by name, such as `thin_ls`.
  public static ExternalTool tool(String name) {
    return ExternalTool.of(List.of(program(name).toString()));
  }

  /// Returns the path of a tool.
  public static Path program(String name) {
    var program = directory().resolve("bin").resolve(name);
    if (!Files.isExecutable(program)) {
      throw new AssertionError("%s 1.x is missing; run quality/rig/fetch-tools".formatted(name));
    }
    return program;
  }

  static Path directory() {
    var configured = System.getenv("LUMEO_TOOLS");
    return configured == null || configured.isBlank()
        ? Path.of(System.getProperty("user.home"), ".cache", "lumeo", "tools")
        : Path.of(configured);
  }

  /// Runs `thin_check`; exit status 0 means that nothing is wrong.
  public static ExternalTool.Result check(Path metadata) {
    return tool("thin_check").run(metadata);
  }

  /// Fails the test unless `thin_check` finds nothing wrong with `metadata`.
  public static void expectClean(Path metadata) {
    check(metadata).expectSuccess();
  }

  /// Reclaims data blocks that were allocated but never mapped, and fails the test on any other
  /// error. The kernel commits every second regardless of in-flight writes, so a power cut can leak
  /// such blocks.
  public static void reclaimLeakedBlocks(Path metadata) {
    tool("thin_check").run("--auto-repair", metadata).expectSuccess();
  }

  /// The metadata as XML, with shared mappings written out for each device.
  public static String dump(Path metadata) {
    return tool("thin_dump").run(metadata).expectSuccess().stdout();
  }

  /// Restores an XML dump into the existing file `metadata`.
  public static void restore(Path xml, Path metadata) {
    tool("thin_restore").run("-i", xml, "-o", metadata).expectSuccess();
  }

  /// Returns the differences between two devices as XML.
  public static String delta(Path metadata, int left, int right) {
    return tool("thin_delta")
        .run("--thin1", left, "--thin2", right, metadata)
        .expectSuccess()
        .stdout();
  }

  /// The devices in a table, with the columns that `format` names, separated by commas.
  public static String list(Path metadata, String format) {
    return tool("thin_ls").run("--format", format, metadata).expectSuccess().stdout();
  }
}
