package io.lumeo.commands;

/// Stops or kills a process.
interface ProcessTerminator {
  void terminate(ProcessHandle process);

  void kill(ProcessHandle process);

  ProcessTerminator BY_SIGNALS =
      new ProcessTerminator() {
        @Override
        public void terminate(ProcessHandle process) {
          process.destroy();
        }

        @Override
        public void kill(ProcessHandle process) {
          process.destroyForcibly();
        }
      };
}
