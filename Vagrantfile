# A paas cluster in virtual machines, for libvirt or VirtualBox. It needs Go, make and git on this machine.
#
#   vagrant up
#   NODES=5 ZONES=2 AGENTS=2 vagrant up
#
# scripts/vagrant sets each machine up with "paas install", logs you in as the context "vagrant", and deploys a sample.
# Apps are at the floating address NETWORK.10. Use the same variables for all vagrant commands:
#
#   NODES    servers (3)               MEMORY   MiB per machine (768)
#   AGENTS   additional agents (0)     BOX      a box with Debian, Ubuntu or Fedora
#   ZONES    zones, used in turn (3)   NETWORK  the first three bytes of the addresses (192.168.58)
def number(name, default, range)
  value = Integer(ENV.fetch(name, default), exception: false)
  abort "Vagrantfile: #{name} must be a number from #{range.min} to #{range.max}" unless range.include?(value)
  value
end

servers = number("NODES", 3, 1..9)
agents = number("AGENTS", 0, 0..100)
zones = ("a".."z").first(number("ZONES", 3, 1..26))
memory = number("MEMORY", 768, 512..1_048_576)
network = ENV.fetch("NETWORK", "192.168.58") # VirtualBox allows only 192.168.56.0/21 by default
arm = RUBY_PLATFORM.match?(/arm64|aarch64/)
machines = (1..servers).map { |i| ["node#{i}", "server"] } + (1..agents).map { |i| ["agent#{i}", "agent"] }

ENV["VAGRANT_NO_PARALLEL"] = "yes" # the others join node1

Vagrant.configure("2") do |config|
  config.vm.box = ENV.fetch("BOX", arm ? "bento/debian-12" : "debian/bookworm64")
  config.vm.synced_folder ".", "/vagrant", disabled: true
  %i[libvirt virtualbox].each do |provider|
    config.vm.provider provider do |v|
      v.memory = memory
      v.cpus = 1
    end
  end
  machines.each_with_index do |(name, role), i|
    address = "#{network}.#{11 + i}"
    config.vm.define name do |m|
      m.vm.hostname = name
      m.vm.network :private_network, ip: address,
        libvirt__network_name: "paas-#{network}", libvirt__forward_mode: "none", libvirt__dhcp_enabled: false
      m.trigger.after :up, :provision do |trigger|
        trigger.name = "paas"
        trigger.ruby do |_, machine|
          installed = machine.data_dir.join("paas-installed") # "vagrant destroy" removes it
          next if installed.exist?

          ssh = machine.ssh_info
          ssh_config = machine.data_dir.join("ssh-config")
          ssh_config.write(<<~CONFIG)
            User #{ssh[:username]}
            IdentityFile "#{ssh[:private_key_path].first}"
            IdentitiesOnly yes
            StrictHostKeyChecking accept-new
            UserKnownHostsFile "#{machine.data_dir.join('known-hosts')}"
            LogLevel ERROR
          CONFIG
          script = File.join(__dir__, "scripts", "vagrant")
          steps = [[i.zero? ? "first" : role, ssh_config.to_s, address, zones[i % zones.size]]]
          steps << ["sample", address, "node1"] if i == machines.size - 1
          steps.each do |step|
            system(Vagrant.original_env, script, *step) or
              abort "Setting up #{name} failed. To try again: vagrant provision #{name}"
          end
          installed.write("")
        end
      end
    end
  end
end
