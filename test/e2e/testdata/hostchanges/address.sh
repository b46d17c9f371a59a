# The host has just got the address 10.77.0.101.
. "$(dirname "$0")/common.sh"
systemctl restart paas
says '--advertise 10.77.0.101' paas install --skip-check dns
says 'now uses 10.77.0.101' paas install --advertise 10.77.0.101 --skip-check dns
paas nodes

paas users invite owner@example.com --role owner
mv ~/.config/paas ~/.config/paas.lost
says /enter paas install --reset-login owner@example.com
