@rem Scripts in package.json begin with "exec", so that signals reach Node on Linux and macOS. On Windows, cmd.exe runs this file for it.
@%*
