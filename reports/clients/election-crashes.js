// A candidate that also observes its election, and starts either again after an error: election-crashes.js NAME [quiet]
// The leader proclaims a new value every two seconds, unless it is quiet.
const { Etcd3 } = require('etcd3');

const [name, mode] = process.argv.slice(2);
const election = new Etcd3({ hosts: '127.0.0.1:2379' }).election('job', 30);

function campaign() {
  const candidate = election.campaign(name);
  let timer;
  candidate.on('elected', () => {
    console.log('leading');
    if (mode !== 'quiet') {
      timer = setInterval(() => candidate.proclaim(`${name} at ${Date.now()}`).catch(() => {}), 2000);
    }
  });
  candidate.on('error', error => {
    console.log('campaign failed:', error.message);
    clearInterval(timer);
    candidate.resign().catch(() => {});
    setTimeout(campaign, 5000);
  });
}

function observeLater(error) {
  console.log('observer failed:', error.message);
  setTimeout(observe, 5000);
}

function observe() {
  election.observe().then(observer => {
    console.log('the leader is', observer.leader());
    observer.on('change', leader => console.log('the leader is', leader));
    observer.on('error', observeLater);
  }, observeLater);
}

campaign();
observe();
