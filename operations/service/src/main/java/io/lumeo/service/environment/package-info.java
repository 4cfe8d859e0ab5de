/// The surroundings of a process, and the options that select its storage system.
package io.lumeo.service.environment;
