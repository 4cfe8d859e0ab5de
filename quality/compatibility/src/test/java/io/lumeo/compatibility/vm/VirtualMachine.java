package io.lumeo.compatibility.vm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.testing.ExternalTool;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// A guest of a [LibvirtDaemon]: Debian's kernel, BusyBox and the QEMU guest agent, running from
/// memory. The agent runs `/run/fsfreeze-hook` if a test creates it.
///
/// After a migration, create another instance for the destination; the workloads continue.
public record VirtualMachine(LibvirtDaemon host, String name) implements AutoCloseable {
  private static final JsonMapper JSON = JsonMapper.shared();

  /// Assigns the disks' target names in order, so that exported elements can be used unchanged.
  static String definition(String name, String... disks) {
    var devices = new StringBuilder();
    for (int i = 0; i < disks.length; i++) {
      devices.append(disks[i].replaceFirst("dev='vd.'", "dev='vd%c'".formatted('a' + i)));
    }
    return """
    <domain type='qemu'>
      <name>%s</name>
      <memory unit='MiB'>192</memory>
      <os>
        <type arch='x86_64' machine='pc'>hvm</type>
        <kernel>/run/guest/vmlinuz</kernel>
        <initrd>/run/guest/initramfs</initrd>
        <cmdline>quiet panic=-1 no_timer_check cryptomgr.notests mitigations=off</cmdline>
      </os>
      <features><acpi/></features>
      <on_reboot>destroy</on_reboot>
      <devices>
        %s
        <controller type='usb' model='none'/>
        <memballoon model='none'/>
        <channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>
      </devices>
    </domain>
    """
        .formatted(name, devices);
  }

  /// The `disk` element in the result of `lumeo volume export --output json`.
  public static String diskOf(ExternalTool.Result export) {
    return JSON.readTree(export.expectSuccess().stdout()).path("libvirt").asString();
  }

  /// Runs a shell script in the guest, asserts that it succeeds, and returns its output.
  public String shell(String script) {
    var arguments = List.of("-c", "exec 2>&1; set -e; " + script);
    var started =
        agent("guest-exec", Map.of("path", "/bin/sh", "arg", arguments, "capture-output", true));
    var status =
        await()
            .until(
                () -> agent("guest-exec-status", Map.of("pid", started.path("pid"))),
                answer -> answer.path("exited").asBoolean());
    var output = Base64.getDecoder().decode(status.path("out-data").asString(""));
    var text = new String(output, UTF_8).strip();
    assertThat(status.path("exitcode").asInt(-1)).as("%s: %s", script, text).isZero();
    return text;
  }

  /// Starts `quality/rig/workload.c` on a disk such as `vda`, and waits until it writes.
  public void startWorkload(String disk) {
    shell(
        """
        echo 0 >/run/%1$s.progress
        : >/run/%1$s.result
        workload /dev/%1$s /run/%1$s.progress >/run/%1$s.result 2>&1 &
        echo $! >/run/%1$s.pid
        """
            .formatted(disk));
    awaitWrites(disk, 1);
  }

  /// Waits until the workload has completed `count` more writes, and fails if it has failed.
  public void awaitWrites(String disk, long count) {
    long target = writes(disk) + count;
    await().until(() -> writes(disk) >= target);
  }

  /// Stops the workload, which then reads everything back, and asserts that it found no error.
  public void verifyWorkload(String disk) {
    shell("kill $(cat /run/%s.pid) || true".formatted(disk));
    var result = await().until(() -> result(disk), text -> !text.isEmpty());
    assertThat(result).startsWith("verified ");
  }

  /// The state and its reason, such as `running (booted)` or `paused (I/O error)`.
  public String state() {
    return host.virsh("domstate", "--reason", name).expectSuccess().stdout().strip();
  }

  /// Sends a command to the guest agent, and returns its result.
  public JsonNode agent(String command, Map<String, ?> arguments) {
    var request = JSON.writeValueAsString(Map.of("execute", command, "arguments", arguments));
    var answer = host.virsh("qemu-agent-command", "--block", name, request).expectSuccess();
    return JSON.readTree(answer.stdout()).path("return");
  }

  /// Powers the guest off, if it still exists.
  @Override
  public void close() {
    host.virsh("destroy", name);
  }

  void awaitAgent() {
    await()
        .until(() -> {
          assertThat(state()).startsWith("running");
          return host.virsh("qemu-agent-command", name, "{\"execute\":\"guest-ping\"}").exit() == 0;
        });
  }

  private long writes(String disk) {
    var output = shell("cat /run/%1$s.progress /run/%1$s.result".formatted(disk));
    assertThat(output).as("the workload on %s", disk).containsOnlyDigits();
    return Long.parseLong(output);
  }

  private String result(String disk) {
    return shell("cat /run/%s.result".formatted(disk));
  }
}
